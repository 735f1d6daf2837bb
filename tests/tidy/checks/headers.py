"""Every header compiles alone, and twice.

If a `.cpp` of the libraries includes a header first, the build proves that the header compiles alone. The others
are compiled here if they have changed, one translation unit each, syntax only.
"""

from .changes import changed
from .tools import compile_flags, failures, find, input_hash, run_cached
from .tree import CODE


def proven(tree):
    """The headers that some source includes before anything else."""
    firsts = ((name, tree.includes(name)[:1]) for name in tree.named(".cpp", below=CODE))
    return {tree.resolve(name, first[0][2]) for name, first in firsts if first}


def check(tree):
    compiler = find("g++")
    flags = [*compile_flags(tree.root), "-Werror", "-fsyntax-only", "-x", "c++", "-"]
    built, recent = proven(tree), changed(tree)
    problems, jobs = [], []
    for name in tree.named(".hpp", ".h", below=CODE):
        if name in built:
            if "\n#pragma once\n" not in "\n" + tree.text(name):
                problems.append(f"{name}: a second include is a redefinition, #pragma once is missing")
            continue
        if name not in recent:
            continue
        unit = f'#include "{name}"\n#include "{name}"\n'
        jobs.append((input_hash(tree, name, compiler, "header alone", *flags), [compiler, *flags], unit))
    print(f"the build compiles {len(built)} headers alone")
    return problems + failures(run_cached(jobs, "headers"))
