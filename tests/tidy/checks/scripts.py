"""ESLint, Ruff, tsc and mypy on the JavaScript and Python files that exempt.txt does not list."""

import json
import os
import re
import sys
import tempfile
from pathlib import Path

from .tools import find, problems_of

HERE = Path(__file__).resolve().parents[1]
NODE_TOOLS = HERE / "node_modules"
PYTHON_TOOLS = NODE_TOOLS / ".python"
DIAGNOSTIC = re.compile(r"(.+?)\(\d+,\d+\): error TS(\d+)")


def installed(path):
    if not path.exists():
        raise SystemExit(f"tidy: {path} is missing; tests/tidy/README.md says how to install it")
    return str(path)


def sources(tree, interpreter, *endings):
    shebang = re.compile(rf"#!.*\b{interpreter}")
    return [name for name in tree.files if name not in tree.exempt
            and (name.endswith(endings) or (not Path(name).suffix and shebang.match(tree.text(name))))]


def javascript(tree):
    return sources(tree, "node", ".js", ".mjs", ".cjs")


def python(tree):
    return sources(tree, "python", ".py")


def outside_tests(names):
    return [name for name in names if not name.startswith(("tests/", "gateway/npm_package/test/"))]


def eslint(tree, names=None):
    names = names or javascript(tree)
    print(f"eslint: {len(names)} files")
    command = [find("node"), installed(NODE_TOOLS / "eslint/bin/eslint.js"), "--config", HERE / "eslint.config.mjs",
               "--max-warnings=0"]
    return problems_of([*command, *names], tree.root) if names else []


def ruff(tree):
    names = python(tree)
    print(f"ruff: {len(names)} files")
    command = [installed(PYTHON_TOOLS / "bin/ruff"), "check", "--config", HERE / "ruff.toml", "--no-cache", "--quiet",
               "--output-format=concise"]
    return problems_of([*command, *names], tree.root) if names else []


def tsc(tree, names, target="es2026", library_check="skipLibCheck"):
    def is_exempt(problem):
        """tsc also checks imported files. Syntax errors (TS1xxx) always count, because they stop the type check."""
        match = DIAGNOSTIC.match(problem)
        return match and match[1] in tree.exempt and int(match[2]) >= 2000

    print(f"tsc: {len(names)} files")
    if not names:
        return []
    options = {"allowJs": True, "checkJs": True, "strict": True, "noEmit": True, library_check: True, "target": target,
               "module": "preserve", "moduleDetection": "force", "typeRoots": [str(NODE_TOOLS / "@types")], "types": ["node"],
               "paths": {"*": [f"{NODE_TOOLS}/@types/*", f"{NODE_TOOLS}/*"]}}  # where the examples find their packages
    files = [str(HERE / "own_packages.d.ts"), *(str(tree.root / name) for name in names)]
    with tempfile.NamedTemporaryFile("w", suffix=".json") as project:
        json.dump({"compilerOptions": options, "files": files}, project)
        project.flush()
        command = [find("node"), installed(NODE_TOOLS / "typescript/bin/tsc"), "--project", project.name, "--pretty", "false"]
        problems = problems_of(command, tree.root, findings=(1, 2))
    return [problem for problem in problems if not is_exempt(problem)]


def mypy(tree, names):
    """One run per folder: scripts in different folders may have the same module name."""
    print(f"mypy: {len(names)} files")
    installed(PYTHON_TOOLS / "mypy")
    command = [sys.executable, "-m", "mypy", "--strict", "--config-file=", f"--cache-dir={os.devnull}",
               "--follow-imports=silent", "--scripts-are-modules", "--no-error-summary"]
    problems = []
    for folder in sorted({Path(name).parent for name in names}):
        group = [name for name in names if Path(name).parent == folder]
        problems += problems_of([*command, *group], tree.root, env={**os.environ, "PYTHONPATH": str(PYTHON_TOOLS)})
    return problems


def client(tree):
    """Checks the client module alone, which is quick enough for every run. Unlike `types`, this also checks its declarations."""
    names = ["gateway/client_module/gossamer.mjs"]
    return eslint(tree, names) + tsc(tree, names, "es2020", "skipDefaultLibCheck")


def package(tree):
    """Checks the npm package alone, for its `npm test`."""
    names = [name for name in javascript(tree) if name.startswith("gateway/npm_package/")]
    return eslint(tree, names) + tsc(tree, outside_tests(names))


def types(tree):
    return tsc(tree, outside_tests(javascript(tree))) + mypy(tree, outside_tests(python(tree)))
