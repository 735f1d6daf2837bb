"""clang-tidy with the checks of .clang-tidy on the changed files of runtime, actors, gateway, tests, examples and docs.

changes.py says which files count as changed. GOSSAMER_TIDY=all checks the whole tree, in half an hour or more.
"""

import re
from pathlib import Path

from .changes import changed
from .layers import heavy
from .tools import compile_flags, find_or_skip, has_passed, input_hash, run_cached
from .tree import CODE

MUST_NOT_COMPILE = "tests/wrong_programs/"
# Tests and examples write handlers as the manual does: they take their arguments by value.
IN_PROGRAMS = "-performance-unnecessary-value-param"
BATCH_MAX = 12
NO_CODE = re.compile(r"\s*(//|#include|#pragma once|$)")
STRING_MACRO = re.compile(r'\b([A-Z][A-Z0-9_]+)="\$')


def candidates(tree):
    return [name for name in tree.named(".cpp", ".hpp", ".h", below=(*CODE, "tests", "examples", "docs"))
            if name not in tree.exempt and not name.startswith(MUST_NOT_COMPILE)]


def only_forwards(tree, name):
    return all(NO_CODE.match(line) for line in tree.text(name).splitlines())


def units(tree, touched):
    """The translation units that cover these files. A header needs one: its own source, another that includes it, or itself."""
    linted = candidates(tree)
    sources = [name for name in linted if name.endswith(".cpp")]
    chosen = [name for name in sources if touched & {name, name.replace(".cpp", ".hpp")}]
    for header in linted:
        if header in touched and not only_forwards(tree, header) and not any(header in tree.closure(name) for name in chosen):
            users = [name for name in sources if header in tree.closure(name)]
            chosen.append(min(users, key=lambda name: (heavy(tree, name), len(tree.closure(name))), default=header))
    return chosen


def string_macros(tree, name):
    """Stand-ins for the paths and versions that the CMakeLists.txt files above a source define for it."""
    lists = [str(folder / "CMakeLists.txt") for folder in Path(name).parents]
    macros = {macro for file in lists if tree.has(file) for macro in STRING_MACRO.findall(tree.text(file))}
    return [f'-D{macro}="x"' for macro in sorted(macros)]


def batches(tree, names):
    """Most of the time goes to the headers of libraries. So the sources of a folder share a translation unit, as in the build."""
    folders = {}
    for name in names:
        stands_alone = not name.endswith(".cpp") or re.search(r"int main\(|LLVMFuzzerTestOneInput", tree.text(name))
        folders.setdefault(name if stands_alone else str(Path(name).parent), []).append(name)
    return [group[i:i + BATCH_MAX] for group in folders.values() for i in range(0, len(group), BATCH_MAX)]


def job_of(tree, tool, linted, batch):
    *others, last = batch
    settings = tree.root / ".clang-tidy"
    flags = [flag for flag in compile_flags(tree.root, "c++2b") if not flag.startswith("-W")]
    flags += [*string_macros(tree, last), "-x", "c++", "-Wno-pragma-once-outside-header"]
    flags += [word for name in others for word in ("-include", str(tree.root / name))]
    files = sorted({file for name in batch for file in tree.closure(name) if file in linted})
    left_out = (["-bugprone-suspicious-include"] if others else []) + ([] if last.split("/")[0] in CODE else [IN_PROGRAMS])
    options = ["--quiet", f"--config-file={settings}", f"--header-filter=/({'|'.join(map(re.escape, files))})$",
               f"--checks={','.join(left_out)}"]
    key = input_hash(tree, last, tool, settings.read_text(), *options, *flags, *(input_hash(tree, name, tool) for name in others))
    return key, [tool, *options, str(tree.root / last), "--", *flags], None


def check(tree):
    tool = find_or_skip("clang-tidy-14")
    linted = set(candidates(tree))
    touched = changed(tree) & linted
    jobs = [(batch, job_of(tree, tool, linted, batch)) for batch in batches(tree, units(tree, touched))]
    if not run_cached([job for _, job in jobs], "clang-tidy"):
        return []
    # Private names of two sources may clash, so only a file by itself can fail.
    suspects = [name for batch, job in jobs if not has_passed(job) for name in batch]
    return run_cached([job_of(tree, tool, linted, [name]) for name in suspects], "clang-tidy, one by one")
