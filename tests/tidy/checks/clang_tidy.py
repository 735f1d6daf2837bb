"""clang-tidy with the checks of .clang-tidy on the changed files of runtime, actors, gateway, tests, examples and docs.

changes.py says which files count as changed. GOSSAMER_TIDY=all checks the whole tree, in half an hour or more.
"""

import itertools
import re
from pathlib import Path

from .changes import changed
from .layers import heavy
from .tools import CLANG_VERSION, compile_flags, failures, find, gcc_library_flag, input_hash, run_cached
from .tree import CODE

MUST_NOT_COMPILE = "tests/wrong_programs/"
# Tests and examples write handlers as the manual does: they take their arguments by value.
IN_PROGRAMS = "-performance-unnecessary-value-param"
BATCH_MAX = 48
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


def group_of(tree, name):
    """A program or a header stands alone. The product's sources belong to the nearest CMakeLists.txt, and others to their folder."""
    if not name.endswith(".cpp") or re.search(r"int main\(|LLVMFuzzerTestOneInput", tree.text(name)):
        return name
    libraries = (folder for folder in Path(name).parents[:-1] if tree.has(str(folder / "CMakeLists.txt")))
    return next(libraries, Path(name).parent) if name.split("/")[0] in CODE else Path(name).parent


def batches(tree, names):
    """Most of the time goes to the headers of libraries. So related sources share a translation unit, as in the build."""
    groups = {}
    for name in names:
        groups.setdefault(group_of(tree, name), []).append(name)
    return [batch for group in groups.values() for batch in itertools.batched(group, BATCH_MAX, strict=False)]


def job_of(tree, tool, linted, batch):
    *others, last = batch
    settings = tree.root / ".clang-tidy"
    flags = [flag for flag in compile_flags(tree.root) if not flag.startswith("-W")]
    flags += [gcc_library_flag(), *string_macros(tree, last), "-x", "c++", "-Wno-everything"]
    flags += [word for name in others for word in ("-include", str(tree.root / name))]
    files = sorted({file for name in batch for file in tree.closure(name) if file in linted})
    left_out = (["-bugprone-suspicious-include"] if others else []) + ([] if last.split("/")[0] in CODE else [IN_PROGRAMS])
    options = ["--quiet", f"--config-file={settings}", f"--header-filter=/({'|'.join(map(re.escape, files))})$",
               f"--checks={','.join(left_out)}"]
    key = input_hash(tree, last, tool, settings.read_text(), *options, *flags, *(input_hash(tree, name, tool) for name in others))
    return key, [tool, *options, str(tree.root / last), "--", *flags], None


def check(tree):
    tool = find(f"clang-tidy-{CLANG_VERSION}")
    linted = set(candidates(tree))
    problems, waiting = [], batches(tree, units(tree, changed(tree) & linted))
    while waiting:
        outputs = run_cached([job_of(tree, tool, linted, batch) for batch in waiting], "clang-tidy")
        halves = []
        for batch, output in zip(waiting, outputs, strict=True):
            # Private names of two sources may clash, so only a file by itself can fail to compile.
            if len(batch) > 1 and "[clang-diagnostic-error]" in output:
                halves += [batch[:len(batch) // 2], batch[len(batch) // 2:]]
            else:
                problems += failures([output])
        waiting = halves
    return problems
