"""Connects selection.py to git, CTest and Ninja, for `tests/run.sh --ci`. A REPORT is one of CTest's.

plan.py next BUILD --seconds N --jobs N REPORT...   prints the suites to run next, which are in no report yet
plan.py show BUILD                                  names the suites that the changes select
plan.py left BUILD REPORT...                        names the suites of `--full` that are in no report, selected or not
plan.py passed BUILD --commit HASH REPORT...        notes that this commit has passed, so that later changes count from it
plan.py measure BUILD REPORT...                     writes the times of the reports and of the build to costs.toml
"""

import argparse
import json
import os
import re
import shlex
import subprocess
import sys
import textwrap
import tomllib
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path

import selection
import summary

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path.append(str(ROOT / "tests/tidy"))
from checks import changes  # noqa: E402
from checks.tree import tree  # noqa: E402

TIERS = "^(default|extended|full)$"
OBJECT = re.compile(r"CMakeFiles/([^/]+)\.dir/.*\.(?:o|gch)$")
COSTS = HERE / "costs.toml"
# A target that took less time came from the compiler cache.
COMPILE_SECONDS_MIN = 2


def output_of(*command):
    return subprocess.check_output(command, text=True)


@cache
def sources_in(file):
    """Returns the sources that a unity file includes, or else the file itself."""
    return re.findall(r'#include "(.+)"', file.read_text()) if file.parent.name == "Unity" else [file]


def suite_of(test, build):
    properties = {entry["name"]: entry["value"] for entry in test["properties"]}
    folder = Path(properties["WORKING_DIRECTORY"]).resolve()
    inputs = shlex.split(output_of("ninja", "-C", build, "-t", "inputs", f"suite_{test['name']}"))
    units = [build / name for name in inputs if "tests/" in name and name.endswith((".cpp", ".cxx"))]
    files = [folder / word for word in test["command"][1:]] + [source for unit in units for source in sources_in(unit)]
    paths = {os.path.relpath(os.path.realpath(file), ROOT) for file in files}
    slot_count = 2 * len(os.sched_getaffinity(0))
    return selection.Suite(
        name=test["name"], folder=os.path.relpath(folder, ROOT),
        files=frozenset(path for path in paths if path.startswith("tests/")),
        share=1 if properties.get("RUN_SERIAL") else min(1, properties.get("PROCESSORS", 1) / slot_count),
        targets=frozenset(match[1] for name in inputs if (match := OBJECT.search(name)) and not (build / name).exists()))


def suites_of(build):
    tests = json.loads(output_of("ctest", "--test-dir", build, "-L", TIERS, "--show-only=json-v1"))["tests"]
    with ThreadPoolExecutor() as pool:
        return list(pool.map(lambda test: suite_of(test, build), tests))


def rules():
    return tomllib.loads((HERE / "selection.toml").read_text())["rule"]


def waiting(build, runs):
    """Returns the ranks of the selected suites that have not run, and the other suites that have not run."""
    suites = suites_of(build)
    ranks = selection.select(changes.different(tree(ROOT)), suites, rules())
    finished = {run.get("name") for run in runs}
    rest = [suite for suite in suites if suite.name not in finished]
    return {suite: ranks[suite] for suite in rest if suite in ranks}, [suite for suite in rest if suite not in ranks]


def print_suites(heading, suites):
    names = " ".join(sorted(suite.name for suite in suites))
    print(textwrap.fill(f"{heading} ({len(suites)}): {names}", 140, subsequent_indent="  "))


def print_left(deferred, unselected):
    print_suites("not selected by the changes", unselected)
    print_suites("selected, but deferred for lack of time", deferred)
    if deferred or unselected:
        print("tests/run.sh --full runs them all, and PRESET=asan tests/run.sh NAME runs one")


def measure(build, runs, costs):
    entries = [line.split("\t") for line in (build / ".ninja_log").read_text().splitlines()[1:]]
    targets = Counter()
    for name, milliseconds in {name: int(end) - int(start) for start, end, _, name, _ in entries}.items():
        if match := OBJECT.search(name):
            targets[match[1]] += milliseconds / 1000
    costs["targets"] |= {name: seconds for name, seconds in targets.items()
                         if seconds >= COMPILE_SECONDS_MIN or name not in costs["targets"]}
    costs["suites"] |= {run.get("name"): float(run.get("time")) for run in runs if run.get("status") == "run"}
    text = "# The seconds that each suite runs and each target compiles with ASan. `plan.py measure` writes this file.\n"
    for table in ("suites", "targets"):
        text += f"\n[{table}]\n"
        text += "".join(f"{name} = {max(1, round(seconds))}\n" for name, seconds in sorted(costs[table].items()))
    COSTS.write_text(text)


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("command", choices=("next", "show", "left", "passed", "measure"))
    parser.add_argument("build", type=Path)
    parser.add_argument("reports", nargs="*")
    parser.add_argument("--seconds", type=int, default=0)
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("--commit", default="")
    options = parser.parse_intermixed_args()
    runs = [run for _, run in summary.read(options.reports)[0]]
    costs = tomllib.loads(COSTS.read_text())
    if options.command == "next":
        ranks, _ = waiting(options.build, runs)
        print(*(suite.name for suite in selection.next_batch(ranks, costs, options.jobs, options.seconds)))
    elif options.command == "show":
        print_suites("selected, as time allows", waiting(options.build, runs)[0])
    elif options.command == "left":
        print_left(*waiting(options.build, runs))
    elif options.command == "measure":
        measure(options.build, runs, costs)
    elif all(run.get("status") == "run" for run in runs if run.get("name").startswith("tidy_")):
        changes.note_pass(tree(ROOT), options.commit)  # After a skipped linter, the changes stay unchecked.


if __name__ == "__main__":
    main()
