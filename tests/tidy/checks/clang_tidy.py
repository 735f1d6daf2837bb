"""clang-tidy with the checks of .clang-tidy on the changed files of runtime, actors, gateway, tests and examples.

Sources that see CAF or Beast are left out: each costs clang-tidy 14 up to a minute, together they would
cost more than the rest of the run. Their drivers hold few decisions; what they call is checked.

changes.py says which files count as changed. GOSSAMER_TIDY=all checks the whole tree, in a quarter of an hour or more.
"""

import re
from pathlib import Path

from .changes import changed
from .layers import heavy
from .tools import compile_flags, find_or_skip, input_hash, run_cached
from .tree import CODE

MUST_NOT_COMPILE = "tests/wrong_programs/"
# Tests and examples write handlers as the manual does: they take their arguments by value.
IN_PROGRAMS = "--checks=-performance-unnecessary-value-param"
NO_CODE = re.compile(r"\s*(//|#include|#pragma once|$)")
STRING_MACRO = re.compile(r'\b([A-Z][A-Z0-9_]+)="\$')


def candidates(tree):
    return [name for name in tree.named(".cpp", ".hpp", ".h", below=(*CODE, "tests", "examples"))
            if name not in tree.exempt and not name.startswith(MUST_NOT_COMPILE)]


def only_forwards(tree, name):
    return all(NO_CODE.match(line) for line in tree.text(name).splitlines())


def units(tree, touched):
    """The translation units that cover these files. A header needs one: its own source, another that includes it, or itself."""
    light = [name for name in candidates(tree) if not heavy(tree, name)]
    sources = [name for name in light if name.endswith(".cpp")]
    chosen = [name for name in sources if touched & {name, name.replace(".cpp", ".hpp")}]
    for header in light:
        if header in touched and not only_forwards(tree, header) and not any(header in tree.closure(name) for name in chosen):
            users = [name for name in sources if header in tree.closure(name)]
            chosen.append(min(users, key=lambda name: len(tree.closure(name)), default=header))
    return chosen


def string_macros(tree, name):
    """Stand-ins for the paths and versions that the CMakeLists.txt files above a source define for it."""
    lists = [str(folder / "CMakeLists.txt") for folder in Path(name).parents]
    macros = {macro for file in lists if tree.has(file) for macro in STRING_MACRO.findall(tree.text(file))}
    return [f'-D{macro}="x"' for macro in sorted(macros)]


def check(tree):
    tool = find_or_skip("clang-tidy-14")
    settings = tree.root / ".clang-tidy"
    common = [flag for flag in compile_flags(tree.root) if not flag.startswith("-W")]
    linted = set(candidates(tree))
    touched = changed(tree) & linted
    left_out = sorted(name for name in touched if heavy(tree, name))
    if left_out:
        print(f"left out because they see CAF or Beast: {' '.join(left_out)}")
    jobs = []
    for name in units(tree, touched):
        flags = [*common, *string_macros(tree, name), "-x", "c++", "-Wno-pragma-once-outside-header"]
        headers = "/(" + "|".join(re.escape(file) for file in tree.closure(name) if file in linted) + ")$"
        options = ["--quiet", f"--config-file={settings}", f"--header-filter={headers}"]
        if name.split("/")[0] not in CODE:
            options.append(IN_PROGRAMS)
        command = [tool, *options, str(tree.root / name), "--", *flags]
        jobs.append((input_hash(tree, name, tool, settings.read_text(), *options, *flags), command, None))
    return run_cached(jobs, "clang-tidy")
