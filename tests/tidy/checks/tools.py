"""Calls of compilers and linters: two at a time, and none twice for the same input."""

import hashlib
import os
import re
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path

STORE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "gossamer" / "tidy"


class Skipped(Exception):
    """A check cannot run on this system."""


@cache
def version(tool):
    return subprocess.run([tool, "--version"], capture_output=True, text=True, check=True).stdout


def find(*names):
    """The first of these programs that is there."""
    for name in names:
        if shutil.which(name):
            return name
    raise SystemExit(f"tidy: none of {', '.join(names)} is installed; deploy/install-deps.sh --tests does that")


def find_or_skip(name):
    """For the tools of clang 14: other versions format and warn differently, and Debian 13 does not have this one."""
    if not shutil.which(name):
        raise Skipped(f"{name} is not installed, and other versions give other results")
    return name


def problems_of(command, folder, findings=(1,), env=None):
    """What a linter reports, each problem with its indented lines. An exit status outside `findings` is a problem too."""
    done = subprocess.run(command, cwd=folder, env=env, capture_output=True, text=True)
    if done.returncode == 0:
        return []
    problems = [problem for problem in re.split(r"\n(?![ \t])", done.stdout) if problem.strip()]
    if done.returncode not in findings or done.stderr or not problems:
        problems.append(f"{command[0]} failed with status {done.returncode}: {done.stderr[-2000:]}")
    return problems


def compile_flags(root, standard="c++20"):
    """The default standard is the oldest that the public headers support."""
    public = sorted({*Path(root).glob("*/include"), *Path(root).glob("*/*/include")})
    return [f"-std={standard}", f"-I{root}", *(f"-I{folder}" for folder in public), "-DBOOST_ASIO_NO_DEPRECATED",
            "-Wall", "-Wextra", "-isystem", "/usr/include/postgresql"]


def input_hash(tree, name, tool, *settings):
    """Changes when the file, a header of ours that it includes, the tool or a setting changes."""
    parts = [version(tool), *(setting.replace(str(tree.root), "") for setting in settings), name]
    for file in tree.closure(name):
        parts += [file, tree.text(file)]
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()


def has_passed(job):
    return (STORE / job[0]).exists()


def run_cached(jobs, what):
    """Runs (hash, command, stdin) jobs; returns the output of those that fail. Only success is remembered."""
    STORE.mkdir(parents=True, exist_ok=True)

    def run(job):
        key, command, text = job
        if (STORE / key).exists():
            return None
        done = subprocess.run(command, input=text, capture_output=True, text=True)
        if done.returncode == 0:
            (STORE / key).touch()
            return None
        return (done.stdout + done.stderr)[:4000] or f"{' '.join(command)} failed with status {done.returncode}"

    known = sum(map(has_passed, jobs))
    with ThreadPoolExecutor(max_workers=int(os.environ.get("GOSSAMER_TIDY_JOBS", "2"))) as pool:
        failures = [output for output in pool.map(run, jobs) if output is not None]
    print(f"{what}: {len(jobs)} units, {known} unchanged since they last passed")
    return failures
