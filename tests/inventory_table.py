"""The reader of tests/inventory, whose first comment describes the format."""
import collections

# section: the words in brackets.  type: "string", "int", "bool", "list" or "map".
Row = collections.namedtuple("Row", "section since verdict reason name type")
TYPES = {"string": str, "int": (int, float), "bool": bool, "list": list, "map": dict}


def read_rows():
    rows = []
    with open("tests/inventory") as f:
        lines = [line for line in f if line.strip() and not line.startswith("#")]
    for line in lines:
        if line.startswith("["):
            section = tuple(line.strip("[]\n").split())
            continue
        words = line.split()
        if not line.startswith(" "):
            since, (verdict, _, reason), prefix = words[0], words[1].partition(":"), ""
            words = words[2:]
        for word in words:
            if word.endswith("."):
                prefix = word
                continue
            name, _, kind = word.rpartition(":")
            if kind not in TYPES:
                name, kind = word, "string"
            rows.append(Row(section, since, verdict, reason, prefix + name, kind))
    return rows


ROWS = read_rows()


def rows_of(kind):
    return [row for row in ROWS if row.section[0] == kind]
