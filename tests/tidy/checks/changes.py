"""Which files count as changed.

A fresh clone does not know where the last push began. So the base comes from the history alone, and a commit selects
the same files whenever it is checked.
"""

import os
import subprocess

EARLIEST = "994e7de22140f539825bfc13539ac8b02d5d83cc"
# A commit is recent if it is one of the last COMMITS, or at most SECONDS older than HEAD.
COMMITS = 20
SECONDS = 6 * 60 * 60


def git(tree, *arguments):
    """The output of git, or None if it fails."""
    done = subprocess.run(["git", "-C", tree.root, *arguments], capture_output=True, text=True)
    return done.stdout.strip() if done.returncode == 0 else None


def before_recent_commits(tree):
    history = [line.split() for line in (git(tree, "rev-list", "--first-parent", "--timestamp", "HEAD") or "").splitlines()]
    for number, (time, commit) in enumerate(history):
        if commit == EARLIEST or (number >= COMMITS and int(history[0][0]) - int(time) > SECONDS):
            return commit
    return None


def base(tree):
    """The commit to compare with, or None if the history does not reach it."""
    wanted = os.environ.get("GOSSAMER_TIDY_BASE")
    if wanted:
        commit = git(tree, "rev-parse", "--verify", "--end-of-options", f"{wanted}^{{commit}}")
        if not commit:
            raise SystemExit(f"tidy: GOSSAMER_TIDY_BASE={wanted} is not a commit")
    else:
        commit = before_recent_commits(tree)
    return EARLIEST if commit and git(tree, "merge-base", "--is-ancestor", commit, EARLIEST) is not None else commit


def changed(tree):
    """The files that differ from the base, committed or not. Without a base, all files."""
    mode = os.environ.get("GOSSAMER_TIDY")
    if mode == "all":
        return set(tree.files)
    if mode:
        raise SystemExit(f"tidy: GOSSAMER_TIDY={mode} is unknown; its only value is 'all'")
    commit = base(tree) if (tree.root / ".git").exists() else None
    if not commit:
        print("no base commit in the history, so every file counts as changed")
        return set(tree.files)
    print(f"changes since {commit[:7]}")
    lists = [git(tree, "diff", "--name-only", "-z", commit, "--"), git(tree, "ls-files", "-z", "--others", "--exclude-standard")]
    if None in lists:
        raise SystemExit(f"tidy: git cannot list the changes since {commit}")
    return set("\0".join(lists).split("\0")) & set(tree.files)
