"""Prints the table of bench/fast from the results on standard input.

usage: fast_table.py FAULTS ROW...

The verdicts go to standard error, in the format of tests/told.py.
"""
import json
import math
import statistics
import sys
from typing import Any

from fast_faults import FAULTS, HARMS

Results = list[dict[str, Any]]
RESULTS: Results = [json.loads(line) for line in sys.stdin]


def verdict(met: bool, target: str) -> None:
    print("ok" if met else "no", target, file=sys.stderr)


def median(results: Results, key: str) -> str:
    seconds = statistics.median(math.inf if r[key] is None else r[key] for r in results)
    return "never" if seconds == math.inf else f"{seconds:.1f} s"


def show_fault(row: str, products: dict[str, Results]) -> None:
    lost = {}
    for product, results in products.items():
        counts = [r["lost"] for r in results]
        lost[product] = statistics.mean(counts)
        # Failures at the working instances mean that the machine is overloaded.
        elsewhere = sum(r["elsewhere"] for r in results)
        print(f"    {product:6} loses {lost[product]:5.1f} ({min(counts)}-{max(counts)}) "
              f"in {len(results)} faults; leaves DNS in {median(results, 'leaves')}, "
              f"returns in {median(results, 'returns')}"
              + (f"; {elsewhere} in all failed at other instances" if elsewhere else ""))
    verdict(all(len(results) == int(sys.argv[1]) for results in products.values()),
            f"{row}: all faults have run")
    if len(lost) == 2:
        verdict(lost["disco"] <= lost["Consul"] / 10,
                f"{row}: disco loses at most a tenth of what Consul does")


def show_harm(row: str, products: dict[str, Results]) -> None:
    for product, (result,) in products.items():
        share = result["short"] / max(1, result["answers"])
        print(f"    {product:6} omits a working instance in {result['short']} of "
              f"{result['answers']} answers ({share:.2%})")
        if product == "disco":
            verdict(result["answers"] > 0 and share < 0.001,
                    f"{row}: under 0.1% of the answers lack a working instance")


def main() -> None:
    for row in sys.argv[2:]:
        products: dict[str, Results] = {}
        for result in sorted(RESULTS, key=lambda r: str(r["product"])):
            if result["row"] == row:
                products.setdefault(result["product"], []).append(result)
        if "disco" not in products:
            verdict(False, f"{row}: disco has a result")
        elif row in HARMS:
            print(f"{row}: {HARMS[row].__doc__}")
            show_harm(row, products)
        else:
            print(f"{row}: {FAULTS[row].__doc__}")
            show_fault(row, products)


main()
