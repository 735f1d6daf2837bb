"""The public headers as a careful program compiles them: with the warnings of WARNINGS, by every compiler there is.

One translation unit has them all, and tests/consumer after them, so that templates are instantiated.
"""

import os
import shutil

from .tools import compile_flags, find, input_hash, run_cached

USERS = ("tests/consumer/main.cpp", "tests/consumer/test.cpp")
WARNINGS = ("-Wall", "-Wextra", "-Wpedantic", "-Wconversion", "-Wshadow", "-Werror")
NAMES = ("g++", *(f"g++-{n}" for n in range(12, 20)), "clang++", *(f"clang++-{n}" for n in range(14, 30)))


def compilers():
    """Each once, whatever names it has."""
    found = {os.path.realpath(path): name for name in reversed(NAMES) if (path := shutil.which(name))}
    return sorted(found.values())


def check(tree):
    headers = [name for name in tree.named(".hpp") if "/include/gossamer/" in name]
    if not headers:
        return ["no public headers found"]
    find(*NAMES)
    missing = [f"{name}: is missing, so its templates are not checked" for name in USERS if not tree.has(name)]
    users = [name for name in USERS if name in tree.files]
    unit = "".join(f'#include <{name}>\n' for name in headers)
    for number, name in enumerate(users):
        unit += f'#define main main_{number}\n#include <{name}>\n#undef main\n'
    seen = [tree.text(file) for name in headers + users for file in tree.closure(name)]
    jobs = []
    for compiler in compilers():
        flags = [*compile_flags(tree.root), *WARNINGS, "-fsyntax-only"]
        jobs.append((input_hash(tree, headers[0], compiler, unit, *flags, *seen), [compiler, *flags, "-x", "c++", "-"], unit))
    return missing + run_cached(jobs, "warnings")
