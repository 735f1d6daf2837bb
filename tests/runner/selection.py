"""Decides which suites a change selects, and which of them fit into the time that is left. It reads no file and no clock."""

from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import PurePosixPath

# A suite's rank says why it is selected. The lower ranks get their time first.
OWN_TEST, DIRECT, INDIRECT = range(3)
CONTROL_ENDING = "_of_node"
UNMEASURED_SECONDS = 60


@dataclass(frozen=True)
class Suite:
    name: str
    folder: str
    files: frozenset  # The scripts that its command names, and the sources in tests/ of the programs that it needs.
    share: float = 1  # The part of the machine that it reserves while it runs.
    targets: frozenset = frozenset()  # The CMake targets that must still be compiled for it.


def names_suite(pattern, name):
    return fnmatchcase(name, pattern) and name.endswith(CONTROL_ENDING) == pattern.endswith(CONTROL_ENDING)


def selected_by(path, suites, rules):
    """Yields (suite, rank) for one changed file."""
    if path.endswith("/README.md") and not path.startswith("docs/"):
        return
    for rule in rules:
        if any(fnmatchcase(path, pattern) for pattern in rule["paths"]):
            rank = INDIRECT if rule.get("is_indirect") else DIRECT
            yield from ((suite, rank) for suite in suites if any(names_suite(pattern, suite.name) for pattern in rule["suites"]))
    if owners := [suite for suite in suites if path in suite.files]:
        yield from ((suite, OWN_TEST) for suite in owners)
        return
    # Any other file of the tests is a helper or data of the nearest folder that has suites, and of that folder's subfolders.
    folders = {suite.folder for suite in suites if suite.folder.startswith("tests/")}
    if home := next((folder for folder in PurePosixPath(path).parents if str(folder) in folders), None):
        yield from ((suite, INDIRECT) for suite in suites if PurePosixPath(suite.folder).is_relative_to(home))


def select(paths, suites, rules):
    """Returns the rank of each suite that these changed files select."""
    ranks = {}
    for path in paths:
        for suite, rank in selected_by(path, suites, rules):
            ranks[suite] = min(rank, ranks.get(suite, rank))
    return ranks


def seconds_of(batch, costs, job_count):
    """Estimates the time to build these suites with `job_count` compilers, and then to run them."""
    builds = [costs["targets"].get(target, UNMEASURED_SECONDS) for target in {name for suite in batch for name in suite.targets}]
    runs = [(costs["suites"].get(suite.name, UNMEASURED_SECONDS), suite.share) for suite in batch]
    return (max([sum(builds) / job_count, *builds])
            + max([sum(seconds * share for seconds, share in runs), *(seconds for seconds, _ in runs)]))


def next_batch(ranks, costs, job_count, seconds_left):
    """Returns the suites to run next: by rank, and the cheapest first. It is empty if none fits.

    A batch gets half of the time, and the caller then asks again. So the limit also holds on a machine that needs twice the
    measured time, and a faster machine runs more suites.
    """
    batch = []
    for suite in sorted(ranks, key=lambda suite: (ranks[suite], seconds_of([suite], costs, job_count), suite.name)):
        if seconds_of([*batch, suite], costs, job_count) <= seconds_left / 2:
            batch.append(suite)
        elif seconds_of([suite], costs, job_count) <= seconds_left / 2:
            break  # It begins the next batch, so no later suite may take its time.
    return batch
