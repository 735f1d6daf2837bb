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
CLANG_VERSION = 22  # Each version formats and warns differently.
OUTPUT_MAX = 4000  # characters


@cache
def version(tool):
    return subprocess.run([tool, "--version"], capture_output=True, text=True, check=True).stdout


def find(name):
    if not shutil.which(name):
        raise SystemExit(f"tidy: {name} is not installed; tests/tidy/README.md says how to install it")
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


@cache
def gcc_library_flag():
    """Makes clang use the standard library of g++. By itself, it takes the newest one under /usr/lib."""
    library = subprocess.check_output([find("g++"), "-print-libgcc-file-name"], text=True).strip()
    return f"--gcc-install-dir={Path(library).resolve().parent}"


def compile_flags(root):
    public = sorted({*Path(root).glob("*/include"), *Path(root).glob("*/*/include")})
    return ["-std=c++23", f"-I{root}", *(f"-I{folder}" for folder in public), "-DBOOST_ASIO_NO_DEPRECATED",
            "-Wall", "-Wextra", "-isystem", "/usr/include/postgresql"]


def input_hash(tree, name, tool, *settings):
    """Changes when the file, a header of ours that it includes, the tool or a setting changes."""
    parts = [version(tool), *(setting.replace(str(tree.root), "") for setting in settings), name]
    for file in tree.closure(name):
        parts += [file, tree.text(file)]
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()


def run_cached(jobs, what):
    """Runs (hash, command, stdin) jobs; returns the output of each, which is empty if it passes. Only success is remembered."""
    STORE.mkdir(parents=True, exist_ok=True)

    def run(job):
        key, command, text = job
        if (STORE / key).exists():
            return ""
        done = subprocess.run(command, input=text, capture_output=True, text=True)
        if done.returncode == 0:
            (STORE / key).touch()
            return ""
        return done.stdout + done.stderr or f"{' '.join(command)} failed with status {done.returncode}"

    known = sum((STORE / key).exists() for key, _, _ in jobs)
    with ThreadPoolExecutor(max_workers=int(os.environ.get("GOSSAMER_TIDY_JOBS", "2"))) as pool:
        outputs = list(pool.map(run, jobs))
    print(f"{what}: {len(jobs)} units, {known} unchanged since they last passed")
    return outputs


def failures(outputs):
    """The beginning of each output that is not empty."""
    return [output[:OUTPUT_MAX] for output in outputs if output]
