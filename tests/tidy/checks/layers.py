"""Who may include whom: the table below, checked against the #include lines."""

import re

from . import package_layers
from .tree import CODE

# What a folder may include of ours ("..." = all folders listed before it) and of others. A pure folder
# knows no socket, clock, thread, Asio or CAF type; its `others` are the only ones of RESTRICTED it sees.
TABLE = {
    "runtime/base": ((), ("files", "openssl")),
    "runtime/membership": (("runtime/base",), ()),
    "runtime/directory": (("runtime/base",), ()),
    "runtime/quorum": (("runtime/base",), ()),
    "runtime/cluster": (("runtime/base", "runtime/membership", "runtime/directory", "runtime/quorum"), ()),
    "runtime/recovery": (("runtime/base", "runtime/directory", "runtime/cluster"), ()),
    "runtime/affinity": (("runtime/base", "runtime/quorum", "runtime/cluster"), ()),
    "runtime/presence": (("runtime/base", "runtime/cluster"), ()),
    "runtime/revocation": (("runtime/base", "runtime/directory", "runtime/cluster"), ()),
    "runtime/shards": (("runtime/base", "runtime/directory", "runtime/quorum", "runtime/cluster"), ()),
    "runtime/entities": (("runtime/base", "runtime/quorum", "runtime/cluster", "runtime/shards"), ()),
    "runtime/store": (("runtime/base", "runtime/revocation"), ("thread",)),
    "runtime/history": (("runtime/base", "runtime/directory", "runtime/cluster", "runtime/shards", "runtime/store"), ()),
    "runtime/sync": (("runtime/base",), ("thread",)),
    "runtime/lanes": (("runtime/base",), ("asio", "caf", "thread")),
    "runtime/net": (("runtime/base", "runtime/membership", "runtime/lanes"), ("thread",)),
    "runtime/discovery": (("runtime/base", "runtime/membership", "runtime/lanes", "runtime/net"), ("thread",)),
    # With the folders of PARTS.
    "runtime/links": (("runtime/base", "runtime/membership", "runtime/directory", "runtime/cluster", "runtime/lanes",
                       "runtime/net"), ("caf", "thread", "openssl")),
    "runtime/node": ("...", ("thread",)),
    "runtime/redis": (("runtime/base", "runtime/lanes", "runtime/net", "runtime/discovery"), ("hiredis", "openssl", "thread")),
    "actors/ports": (("runtime/base",), ()),
    "actors/socketio": (("runtime/base", "runtime/cluster"), ("json", "msgpack")),
    "actors/rooms": (("runtime/base", "runtime/lanes", "actors/ports"), ("caf", "thread")),
    # The public face declares what the floors below it in this table define, so it includes none of them.
    "actors/include/gossamer": (("runtime/base", "runtime/lanes", "runtime/cluster", "actors/ports", "actors/socketio"),
                                ("asio", "caf", "json", "thread")),
    "actors/table": ("...", ("caf", "json", "thread")),
    "actors/handlers": ("...", ("asio", "json", "thread")),
    # Sending, recovery and the adapter use each other: an event is stored for recovery, and passed on to other nodes.
    "actors/sending": (("...", "actors/recovery", "actors/adapter"), ("caf", "json", "thread")),
    "actors/recovery": ("...", ("json", "thread")),
    "actors/adapter": ("...", ("json", "thread")),
    "actors/store": ("...", ("thread",)),
    "actors/entities": ("...", ("caf", "json", "thread")),
    "actors/presence": ("...", ("json", "thread")),
    "actors/history": ("...", ("json", "thread")),
    "actors/revocation": ("...", ("json", "thread")),
    "actors/remote": ("...", ("caf", "json", "thread")),
    "actors/supervision": ("...", ("caf", "json", "thread")),
    "actors/client": ("...", ("caf", "json", "thread")),
    "actors": ("...", ("asio", "caf", "json", "msgpack", "thread")),
    "gateway/engineio": (("runtime/base", "actors/ports"), ("beast/zlib",)),
    "gateway/websocket": (("runtime/base", "actors/ports"), ("compression", "digest")),
    "gateway/http": (("runtime/base", "runtime/lanes", "actors/ports"),
                     ("asio", "beast", "openssl", "json", "compression", "thread")),
    "gateway/transport": (("runtime/base", "runtime/lanes", "actors/ports", "gateway/http",
                           "gateway/engineio", "gateway/websocket"),
                          ("asio", "beast", "openssl", "json", "thread")),
    "gateway/routing": ("...", ("json", "thread")),
    "gateway/redis": ("...", ("json", "msgpack", "openssl", "thread")),
    # The public face, as that of the actors.
    "gateway/include/gossamer": ("...", ("thread",)),
    "gateway/forwarding": ("...", ("thread",)),
    "gateway/trace": ("...", ("json", "thread")),
    "gateway/control": ("...", ("json", "thread")),
    "gateway/cluster": ("...", ("asio", "openssl", "json", "thread")),
    "gateway/ops": ("...", ("asio", "beast", "openssl", "json", "prometheus", "thread")),
    "gateway/admin_ui": ("...", ("json", "openssl", "thread")),
    "gateway/server": ("...", ("asio", "beast", "openssl", "json", "thread")),
    "gateway/outbound": (("runtime/base",), ("web", "thread")),
    "gateway/tokens": ("...", ("json", "openssl", "thread")),
    "gateway/store": ("...", ("openssl", "thread")),
    "gateway/testing": ("...", ("json", "thread")),
    "gateway/program/chat": ("...", ("digest",)),
    "gateway/program/bench": ("...", ("beast", "openssl", "json", "programs", "thread")),
    "gateway/program/backend": ("...", ("json", "openssl", "prometheus", "thread")),
    "gateway/program/config": ("...", ("json", "programs", "thread")),
    "gateway/program/supervisor": ("...", ("json", "programs", "thread")),
    "gateway/program/npm_child": ("...", ("json", "prometheus", "thread")),
    "gateway/program/cli": ("...", ("json", "programs", "thread", "web")),
    "gateway/program": ("...", ("json", "programs", "thread")),
}
SERVERLESS = ("runtime/base", "runtime/sync", "gateway/outbound", "gateway/tokens")
# They reach the server only through public headers, as a program could, and may include the folders of SERVERLESS.
ON_PUBLIC_API = ("gateway/program/backend", "gateway/program/chat")
PARTS = {f"runtime/links/{part}": "runtime/links" for part in ("basp", "crypto")}
PARTS |= {f"runtime/history/{part}": "runtime/history" for part in ("database", "memory")}
PURE = ("runtime/affinity", "runtime/quorum",
        "runtime/membership", "runtime/directory", "runtime/cluster", "runtime/recovery", "runtime/presence",
        "runtime/revocation", "runtime/shards", "runtime/entities", "runtime/history",
        "actors/socketio", "gateway/engineio", "gateway/websocket")

# Names of others that not every folder may include: the first that matches counts.
RESTRICTED = [
    ("beast/zlib", re.compile(r"boost/beast/zlib(/|\.hpp$)")),
    ("beast", re.compile(r"boost/beast")),
    ("asio", re.compile(r"boost/asio")),
    ("caf", re.compile(r"caf/")),
    ("json", re.compile(r"boost/json")),
    ("hiredis", re.compile(r"hiredis/")),
    ("msgpack", re.compile(r"msgpack")),
    ("digest", re.compile(r"openssl/sha\.h$")),  # a pure function; the handshake needs SHA-1
    ("openssl", re.compile(r"openssl/")),
    ("compression", re.compile(r"(zlib\.h|brotli/)")),
    ("prometheus", re.compile(r"prometheus/")),
    ("web", re.compile(r"curl/")),
    ("programs", re.compile(r"(CLI/|toml\+\+/)")),
    ("files", re.compile(r"unistd\.h$")),
    ("thread", re.compile(r"(thread|mutex|shared_mutex|condition_variable|future|semaphore|latch"
                          r"|barrier|sys/socket\.h|sys/epoll\.h)$")),
]

PART_OF = {"beast/zlib": "beast", "digest": "openssl", "files": "thread"}

# The only public headers that bring one of these libraries to the program that includes them. Otherwise, files that include CAF have
# _caf in their name.
BRINGS = {"actors/include/gossamer/actors.hpp": "caf", "actors/include/gossamer/detail/typed_actors.hpp": "caf",
          "actors/include/gossamer/detail/described_messages.hpp": "caf", "actors/include/gossamer/asio.hpp": "asio",
          "actors/include/gossamer/detail/actor_tasks.hpp": "caf"}
# A unit is a header with its sources. Units of one folder may stand on each other in a circle of so many.
RING_MAX = 3
RINGS = {
    # A server, its namespaces and its sockets refer to each other; their memory outlives all three.
    frozenset(("actors/table/nsp_cell", "actors/table/nsp_core", "actors/table/server_core",
               "actors/table/socket_core")),
    # The other three hold the nested classes of `recovery`, which owns them, and whose sessions they move.
    frozenset(("actors/recovery/recovery", "actors/recovery/lane_mover", "actors/recovery/recovery_nodes",
               "actors/recovery/recovery_parts")),
}
# Sources that define what a header of another name declares.
HEADER_ELSEWHERE = {
    # The testing kit is one header for programs.
    "gateway/testing/client.cpp", "gateway/testing/server_caf.cpp", "gateway/testing/world.cpp",
    # Node finds the entry of its addon by name.
    "gateway/program/npm_child/descriptors_addon.cpp",
}
HEAVY_MAX = 40  # such a .cpp file costs 8 to 80 s to compile
CLOCK = re.compile(r"\b\w*clock::now\s*\(|\b(?:std::)?time\s*\(\s*(?:nullptr|NULL|0)\s*\)")


def folder_of(name):
    """The row of the table that a file belongs to: the longest one that is a prefix of its path."""
    for public in ("actors/include/gossamer", "gateway/include/gossamer"):
        if name.startswith(f"{public}/"):
            return public
    folder = name.rsplit("/", 1)[0].split("/include/gossamer")[0]
    return folder if folder in TABLE else PARTS.get(folder)


def allowed(folder):
    ours, others = TABLE[folder]
    if "..." in ours:
        ours = (*list(TABLE)[: list(TABLE).index(folder)], *ours)
    return {folder, *ours}, set(others)


def restricted(what):
    return next((group for group, pattern in RESTRICTED if pattern.match(what)), None)


def heavy(tree, name):
    """Whether a file sees CAF or Beast, also through headers of ours."""
    return any(restricted(what) in ("caf", "beast", "beast/zlib") for what in tree.outside(name))


def check_file(tree, name):
    folder = folder_of(name)
    if folder is None:
        return [f"{name}: its folder is not in the table of tests/tidy/checks/layers.py"]
    ours, others = allowed(folder)
    problems = []
    for line, _, what in tree.includes(name):
        found = tree.resolve(name, what)
        if found:
            target = folder_of(found) or found.split("/")[0]
            is_public = "/include/gossamer/" in found or target in (folder, *SERVERLESS)
            if target not in ours or (folder in ON_PUBLIC_API and not is_public):
                problems.append(f"{name}:{line}: {folder} may not include {what} (of {target})")
        elif what.startswith(tuple(f"{top}/" for top in (*CODE, "gossamer"))):
            problems.append(f"{name}:{line}: no such file: {what}")
        else:
            group = restricted(what)
            if group and not {group, PART_OF.get(group)} & others:
                problems.append(f"{name}:{line}: {folder} may not include <{what}> ({group})")
            if group == "caf" and "_caf" not in name.split("/")[-1] and BRINGS.get(name) != "caf":
                problems.append(f"{name}:{line}: only files with _caf in their name include CAF")
    return problems


def check_clock(tree, name):
    if folder_of(name) not in PURE:
        return []
    return [f"{name}: a pure folder asks no clock ({m[0].strip()}...); time is an argument"
            for m in CLOCK.finditer(tree.text(name))]


def check_public(tree):
    """Headers of embedding programs name no type of these libraries, but for those in BRINGS."""
    problems = []
    for name in tree.named(".hpp", below=CODE):
        if "/include/gossamer/" not in name:
            continue
        problems += [f"{name}:{line}: includes {what}, which is not installed" for line, _, what in tree.includes(name)
                     if "/include/" not in (tree.resolve(name, what) or "/include/")]
        groups = {restricted(what) for what in tree.outside(name)}
        banned = {"asio", "beast", "caf"} - {BRINGS.get(name)}
        problems += [f"{name}: a public header shows {group} to the program that includes it"
                     for group in sorted(groups & banned)]
    return problems


def check_heavy(tree):
    sources = [name for name in tree.named(".cpp", below=CODE) if heavy(tree, name)]
    print(f"{len(sources)} of at most {HEAVY_MAX} .cpp files see CAF or Beast")
    if len(sources) <= HEAVY_MAX:
        return []
    return [f"{len(sources)} .cpp files see CAF or Beast, at most {HEAVY_MAX} may: {' '.join(sources)}"]


def unit_of(tree, name):
    """The header that a source belongs to, by its name: `lane_pause.cpp` is a part of `lane.hpp`."""
    folder, stem = name.rsplit("/", 1)[0], name.rsplit("/", 1)[1].rsplit(".", 1)[0]
    if name.endswith(".hpp"):
        return f"{folder}/{stem}"
    top = folder.split("/")[0]
    while stem:
        for header in (f"{folder}/{stem}", f"{folder}/include/gossamer/{stem}", f"{folder}/include/gossamer/http/{stem}",
                       f"{top}/include/gossamer/{stem}"):
            if tree.has(f"{header}.hpp"):
                return header
        stem = stem.rpartition("_")[0]
    called = "actors/include/gossamer/detail/operations"  # what the templates of the public headers call
    return called if top == "actors" and tree.has(f"{called}.hpp") else None


def check_headers(tree):
    problems = []
    for name in tree.named(".cpp", below=CODE):
        if unit_of(tree, name) is None and not name.endswith("/main.cpp") and name not in HEADER_ELSEWHERE:
            problems.append(f"{name}: no header of its name declares what it defines")
    return problems


def rings(graph):
    """Groups of nodes that reach each other (Tarjan)."""
    index, low, stack, found = {}, {}, [], []

    def visit(node):
        index[node] = low[node] = len(index)
        stack.append(node)
        for target in graph[node]:
            if target not in index:
                visit(target)
                low[node] = min(low[node], low[target])
            elif target in stack:
                low[node] = min(low[node], index[target])
        if low[node] == index[node]:
            at = stack.index(node)
            found.append(stack[at:])
            del stack[at:]

    for node in graph:
        if node not in index:
            visit(node)
    return found


def check_rings(tree):
    graph = {}
    for name in tree.named(".hpp", ".cpp", below=CODE):
        unit = unit_of(tree, name) or name
        edges = graph.setdefault(unit, set())
        for _, _, what in tree.includes(name):
            target = tree.resolve(name, what)
            if target and folder_of(target) == folder_of(name) and unit_of(tree, target) != unit:
                edges.add(unit_of(tree, target))
    for edges in list(graph.values()):
        for target in edges:
            graph.setdefault(target, set())
    return [f"{len(ring)} units include each other in a circle, at most {RING_MAX} may: {' '.join(sorted(ring))}"
            for ring in rings(graph) if len(ring) > RING_MAX and frozenset(ring) not in RINGS]


def check_package(tree):
    problems, graph = [], {}
    for name in tree.named(".cjs", ".mjs", ".js"):
        if name.startswith(package_layers.LIB):
            file_problems, graph[name] = package_layers.check_file(tree, name)
            problems += file_problems
    return problems + [f"files require each other in a circle: {' '.join(sorted(ring))}"
                       for ring in rings(graph) if len(ring) > 1]


def check(tree):
    problems = check_headers(tree) + check_rings(tree) + check_package(tree)
    for name in tree.named(".hpp", ".cpp", ".h", ".cc", below=CODE):
        problems += check_file(tree, name) + check_clock(tree, name)
    return problems + check_public(tree) + check_heavy(tree)
