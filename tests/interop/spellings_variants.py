"""Writes a document as JSON or HCL, and respells it one value at a time."""
import collections
import copy
import json
import re

# path: the keys and indexes that lead to the value.  type: that of the value.
# name: that of the spelling.  new: the members or the item that replace the value.
Change = collections.namedtuple("Change", "path type name new")
# sample: the document's name.  change: None for the sample itself.  text: the input.
Trial = collections.namedtuple("Trial", "sample syntax change text")


class Raw(str):
    """Text that is written without quotes."""


class Again(str):
    """A key that may occur beside an equal one."""
    __hash__, __eq__ = object.__hash__, object.__eq__


def as_json(v):
    if isinstance(v, dict):
        return "{" + ", ".join(f"{json.dumps(k)}: {as_json(x)}" for k, x in v.items()) + "}"
    if isinstance(v, list):
        return "[" + ", ".join(map(as_json, v)) + "]"
    return v if isinstance(v, Raw) else json.dumps(v)


def hcl_value(v):
    if isinstance(v, dict):
        return "{\n" + as_hcl(v) + "}"
    if isinstance(v, list):
        return "[" + ", ".join(map(hcl_value, v)) + "]"
    return as_json(v)


def as_hcl(doc):
    text = ""
    for k, v in doc.items():
        text += k if re.fullmatch(r"[A-Za-z_]\w*", k) else json.dumps(k)
        text += (" " if isinstance(v, dict) else " = ") + hcl_value(v) + "\n"
    return text


WRITE = {"json": as_json, "hcl": as_hcl}


def type_of(v):
    if isinstance(v, str):
        return "duration" if re.fullmatch(r"\d+(ms|s|m|h)", v) else "string"
    if isinstance(v, list):
        return "blocks" if v and isinstance(v[0], dict) else "list"
    return {bool: "bool", int: "number", float: "number", dict: "block"}[type(v)]


def other_values(v):
    """Returns {name: value} for each way to respell a value."""
    t = type_of(v)
    ways = {"null": None, "empty string": "", "empty list": [], "empty map": {}, "list of one": [v]}
    if t == "bool":
        ways |= {"quoted": str(v).lower(), "quoted capital": str(v), "capital": Raw(v),
                 "digit": int(v), "quoted digit": str(int(v)), "yes or no": "yes" if v else "no"}
    elif t == "number":
        ways |= {"quoted": str(v), "point zero": Raw(float(v)), "exponent": Raw(f"{v:e}"),
                 "zero": 0, "quoted with spaces": f" {v} ", "fraction": v + 0.5, "false": False,
                 "minus one": -1, "quoted leading zero": f"0{v}"}
    elif t == "duration":
        ways |= {"number": 30, "nanoseconds": 30 * 10**9, "nanoseconds as real": Raw("3e10"),
                 "zero": 0, "quoted number": "30", "quoted zero": "0", "spaces": f" {v} ",
                 "minus": "-1s"}
    elif t == "string":
        ways |= {"number": 7, "real": Raw("1.10"), "true": True, "spaces": f" {v} ",
                 "newline": v + "\n"}
        if v.upper() != v:
            ways["upper case"] = v.upper()
        elif v.lower() != v:
            ways["lower case"] = v.lower()
    elif t in ("list", "blocks") and v:
        ways |= {"one for a list": v[0], "null in list": v + [None], "false": False,
                 "empty in list": v + ["" if t == "list" else {}]}
        if t == "list":
            ways |= {"commas": ",".join(map(str, v)), "same twice": v + v[:1]}
    elif t == "block":
        ways |= {"unknown field": {**v, "zz_note": "x"}, "unknown null": {**v, "zz_note": None},
                 "false": False}
        if len(v) > 1:
            ways["list of parts"] = [{k: x} for k, x in v.items()]
    return ways


def other_members(k, v):
    """Yields (name, members) for each way to respell one member of a map."""
    for name, x in other_values(v).items():
        yield name, [(k, x)]
    snake = re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])", "_", k).lower()
    seen = {k}
    for name, key in (("key lower", k.lower()), ("key upper", k.upper()), ("key snake", snake),
                      ("key camel", "".join(w[:1].upper() + w[1:] for w in k.split("_")))):
        if key not in seen:
            seen.add(key)
            yield name, [(key, v)]
    yield "repeated", [(k, v), (Again(k), v)]
    yield "repeated as null", [(k, v), (Again(k), None)]
    t = type_of(v)
    if t == "block" and len(v) > 1:
        items = list(v.items())
        yield "split", [(k, dict(items[:1])), (Again(k), dict(items[1:]))]
    elif t == "blocks":
        yield "repeated blocks", [(Again(k), x) for x in v]
    elif t == "list" and len(v) > 1:
        yield "split", [(k, v[:1]), (Again(k), v[1:])]
    elif t in ("bool", "number", "duration"):
        other = not v if t == "bool" else v + 1 if t == "number" else "1" + v
        yield "overridden", [(k, other), (Again(k), v)]


def changes(v, path=()):
    """Yields each Change of a document.  Only the first item of a list is respelled."""
    if isinstance(v, dict):
        for k, x in v.items():
            for name, members in other_members(k, x):
                yield Change(path + (k,), type_of(x), name, members)
            yield from changes(x, path + (k,))
    elif isinstance(v, list):
        for i, x in enumerate(v):
            if i == 0:
                for name, new in other_values(x).items():
                    yield Change(path + (i,), type_of(x) + " item", name, new)
            if isinstance(x, dict):
                yield from changes(x, path + (i,))


def changed(doc, *some):
    """Returns a copy of the document with these changes."""
    top = [copy.deepcopy(doc)]
    for c in some:
        holder, at = top, 0
        for step in c.path[:-1]:
            holder, at = holder[at], step
        if isinstance(holder[at], list):
            holder[at][c.path[-1]] = c.new
        else:
            holder[at] = dict(m for k, x in holder[at].items()
                              for m in (c.new if k == c.path[-1] else [(k, x)]))
    return top[0]


def trials(samples, *syntaxes):
    """Yields each sample and all of its variants, in each syntax."""
    for syntax in syntaxes:
        for name, doc in samples.items():
            yield Trial(name, syntax, None, WRITE[syntax](doc))
            for c in changes(doc):
                # Neither program reads null in HCL, or True without quotes in JSON.
                if not ("null" in c.name if syntax == "hcl" else c.name == "capital"):
                    yield Trial(name, syntax, c, WRITE[syntax](changed(doc, c)))


def other_texts(v):
    """Returns {name: text} for each way to respell a query parameter or an option."""
    if v is True:
        return {x or "empty": x for x in (
            "", "true", "True", "TRUE", "t", "1", "false", "False", "0", "yes", "null")}
    if isinstance(v, int):
        return {"empty": "", "point zero": f"{v}.0", "spaces": f" {v}", "plus": f"+{v}",
                "leading zero": f"0{v}", "hexadecimal": hex(v), "zero": "0", "minus one": "-1"}
    if type_of(v) == "duration":
        return {"empty": "", "number": "1", "zero": "0", "fraction": "0.001s", "spaces": v + " ",
                "minus": "-1s"}
    return {"empty": "", "upper case": v.upper(), "spaces": f" {v} ", "commas": f"{v},{v}",
            "null": "null"}
