"""Which folder of the npm package may require which. The same holds for types in comments, except for those in UPWARD_TYPES."""

import posixpath
import re

LIB = "gateway/npm_package/lib/"
# Each may require itself and those before it. The package's entry points, outside lib, may require all.
ORDER = ("base", "child", "process", "engine", "adapter", "affinity", "server", "integration.cjs", "run")
REQUIRE = re.compile(r"""\brequire\(\s*['"`](\.[^'"`]*)""")
TYPE_IMPORT = re.compile(r"""(?:\bimport\(|@import .* from )['"](\.[^'"]*\.cjs)""")
# The files of higher layers whose types a layer names. Pass on only what the lower layer needs, instead of adding to this table.
UPWARD_TYPES: dict[str, tuple[str, ...]] = {
    "base": ("engine/connection.cjs",),
    "child": ("adapter/adapter.cjs", "engine/connection.cjs"),
    "process": ("integration.cjs", "server/child.cjs"),
    "engine": ("adapter/mirror.cjs", "affinity/sockets/session_router.cjs", "server/child.cjs"),
    "adapter": ("affinity/sockets/command_log.cjs", "affinity/sockets/socket_route.cjs", "integration.cjs", "server/child.cjs"),
    "affinity": ("integration.cjs", "server/child.cjs", "server/lifetime.cjs"),
    "server": ("integration.cjs",),
}


def layer_of(name):
    return name.removeprefix(LIB).split("/")[0]


def check_file(tree, name):
    """Returns the file's problems, and the files of its own folder that it requires."""
    layer, text = layer_of(name), tree.text(name)
    if layer not in ORDER:
        return [f"{name}: its folder is not in the order of tests/tidy/checks/package_layers.py"], set()
    problems, neighbours = [], set()
    for match in REQUIRE.finditer(text):
        line = text.count("\n", 0, match.start()) + 1
        target = posixpath.normpath(posixpath.join(posixpath.dirname(name), match[1]))
        if not tree.has(target):
            problems.append(f"{name}:{line}: no such file: {match[1]}")
        elif target.endswith(".json"):
            continue
        elif layer_of(target) == layer:
            neighbours.add(target)
        elif layer_of(target) not in ORDER[: ORDER.index(layer)]:
            problems.append(f"{name}:{line}: {layer} may not require {match[1]}")
    for match in TYPE_IMPORT.finditer(text):
        target = posixpath.normpath(posixpath.join(posixpath.dirname(name), match[1]))
        is_upward = layer_of(target) not in ORDER[: ORDER.index(layer) + 1]
        if is_upward and target.removeprefix(LIB) not in UPWARD_TYPES.get(layer, ()):
            problems.append(f"{name}: {layer} may not name a type of {match[1]}")
    return problems, neighbours
