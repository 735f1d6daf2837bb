"""Checks that the test for any thread calls each public method that any thread may call, and no other.

It reads the methods of the classes below, and the quoted names in the file of the test.
"""

import re

TEST = "tests/unit/server/any_thread_calls.cpp"
CLASSES = {"server", "nsp", "socket", "room_handle", "room_watch", "broadcast_operator", "socket_operator", "remote_socket", "ack", "next",
           "pending_call", "responder", "cluster_handle"}

LANE = "works on the socket's lane only"
OUTSIDE = "one thread that is no lane"
INNER = "inner: for gossamer's own templates"
NOT_CALLED = {
    **{f"socket::{name}": LANE for name in (
        "connected", "disconnected", "recovered", "stop_token", "rooms", "handshake", "transport", "revision", "data", "set_data",
        "find_data", "on", "once", "off", "listener_count", "on_any", "prepend_any", "off_any", "listeners_any", "on_any_outgoing",
        "prepend_any_outgoing", "off_any_outgoing", "listeners_any_outgoing", "on_disconnecting", "on_disconnect", "use", "on_error",
        "charge_to")},
    **{f"server::{name}": OUTSIDE for name in ("listen", "start", "listen_ops", "mount_ops", "mount_engine", "run", "stop", "poll", "poll_fd",
                                               "serve_until", "serve_admin_ui")},
    "cluster_handle::join": OUTSIDE,
    "server::system": "a reference that is good until the server stops",
    "nsp::single_lane": "before listen",
    "server::entities": "before listen",
    "nsp::attach": "as nsp::on, which it calls",
    "nsp::ref": INNER, "nsp::core": INNER, "socket::ref": INNER, "remote_socket::ref": INNER,
}


def check(known, text):
    """Returns the problems. `known` has the public names."""
    called = set(re.findall(r'\{"([\w ]+::[^"]+)"', text))
    wanted = {name for name in known if name.split("::")[0] in CLASSES} - set(NOT_CALLED)
    problems = [f"{name} is not called in {TEST}: add it there, or say in tests/readme/threads.py why not"
                for name in sorted(wanted - called)]
    problems += [f"{TEST}: {name} is no public method of any thread" for name in sorted(called - wanted)]
    return problems + [f"tests/readme/threads.py: {name} is no public name any more" for name in NOT_CALLED if name not in known]
