"""Which files count as changed.

The base is the last commit that has passed CI, which the user's cache folder records. Without such a record, a fresh
clone does not know where the last push began, so the base lies before the recent commits. For the linters, commits that
only move, rename or change comments do not count, because they touch most files.
"""

import contextlib
import os
import subprocess

from .tools import STORE

PASSED = STORE / "commits"
EARLIEST = "994e7de22140f539825bfc13539ac8b02d5d83cc"
# A commit is recent if it is one of the last COMMITS, or at most SECONDS older than HEAD.
COMMITS = 20
SECONDS = 6 * 60 * 60
MECHANICAL = {"comments", "move", "rename"}
# Git's default of 50% loses a short file whose name and identifiers change in the same commit.
RENAME_SIMILARITY = "30%"


def git(tree, *arguments):
    """The output of git, or None if it fails."""
    done = subprocess.run(["git", "-C", tree.root, *arguments], capture_output=True, errors="surrogateescape")
    return done.stdout.strip() if done.returncode == 0 else None


def fields(tree, command, *arguments):
    """The NUL-separated output of a git command that must succeed."""
    output = git(tree, command, "-z", *arguments)
    if output is None:
        raise SystemExit(f"tidy: git cannot list the changes: git {command} {' '.join(arguments)}")
    return [field for field in output.split("\0") if field]


def before_recent_commits(tree):
    history = [line.split() for line in (git(tree, "rev-list", "--first-parent", "--timestamp", "HEAD") or "").splitlines()]
    for number, (time, commit) in enumerate(history):
        if commit == EARLIEST or (number >= COMMITS and int(history[0][0]) - int(time) > SECONDS):
            return commit
    return None


def clean_commit(tree):
    """HEAD, or None if the work tree differs from it."""
    return git(tree, "rev-parse", "HEAD") if git(tree, "status", "--porcelain") == "" else None


def note_pass(tree, commit):
    """Records the commit at which a run began, unless the tree has changed since, or the run was given another base."""
    if commit != clean_commit(tree) or os.environ.get("GOSSAMER_TIDY_BASE"):
        return
    with contextlib.suppress(OSError):  # Without the record, the next run only checks more.
        PASSED.mkdir(parents=True, exist_ok=True)
        (PASSED / commit).touch()


def last_passed(tree):
    """A commit is not its own base, so a second run with more time selects the same suites."""
    history = (git(tree, "rev-list", "--first-parent", "HEAD~" if clean_commit(tree) else "HEAD") or "").split()
    return next((commit for commit in history if (PASSED / commit).exists()), None)


def base(tree):
    """The commit to compare with, or None if the history does not reach it."""
    if not (tree.root / ".git").exists():
        return None
    wanted = os.environ.get("GOSSAMER_TIDY_BASE")
    if wanted:
        commit = git(tree, "rev-parse", "--verify", "--end-of-options", f"{wanted}^{{commit}}")
        if not commit:
            raise SystemExit(f"tidy: GOSSAMER_TIDY_BASE={wanted} is not a commit")
    else:
        commit = last_passed(tree) or before_recent_commits(tree)
    return EARLIEST if commit and git(tree, "merge-base", "--is-ancestor", commit, EARLIEST) is not None else commit


def edited_since(tree, start):
    """The files that commits after `start` have edited, under every name that mechanical commits have given them."""
    edited, renames = set(), set()
    for entry in fields(tree, "log", "--format=%H %(trailers:key=Mechanical,valueonly)", f"{start}..HEAD", "--"):
        commit, *kinds = entry.split()
        diff = ("diff-tree", "-r", "--no-commit-id", commit)
        if MECHANICAL.intersection(kinds):
            found = fields(tree, *diff, "--name-status", "--diff-filter=R", f"-M{RENAME_SIMILARITY}", "-l0")
            renames.update(zip(found[1::3], found[2::3], strict=True))
        else:
            # With -c, a merge counts only for the files that differ from all of its parents.
            edited.update(fields(tree, *diff, "--name-only", "-c"))
    # The order of the commits is ignored, because one branch may edit a file while another branch moves it.
    while later_names := {new for old, new in renames if old in edited} - edited:
        edited |= later_names
    return edited


def untracked(tree):
    return fields(tree, "ls-files", "--others", "--exclude-standard")


def different(tree):
    """The files that differ from the base in any way, also moved, deleted and frozen ones. Without a base, all files."""
    commit = base(tree)
    return {*fields(tree, "diff", "--name-only", "--no-renames", commit, "--"), *untracked(tree)} if commit else set(tree.files)


def changed(tree):
    """The files that differ from the base through an edit, committed or not. Without a base, all files."""
    mode = os.environ.get("GOSSAMER_TIDY")
    if mode == "all":
        return set(tree.files)
    if mode:
        raise SystemExit(f"tidy: GOSSAMER_TIDY={mode} is unknown; its only value is 'all'")
    commit = base(tree)
    if not commit:
        print("no base commit in the history, so every file counts as changed")
        return set(tree.files)
    print(f"changes since {commit[:7]}")
    edited = edited_since(tree, commit).union(fields(tree, "diff", "--name-only", "HEAD", "--"), untracked(tree))
    return different(tree) & edited & set(tree.files)
