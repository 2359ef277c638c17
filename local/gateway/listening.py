"""Starts a program on a listening socket that lets nobody in before the program is ready.

Traefik answers 404 from the moment it listens until its configuration is loaded, and has no option
for that. So it gets a socket that listens already, as from systemd, with a filter that drops every
packet but those of our own probe: TCP itself keeps everybody else waiting until the filter goes.

usage: python -m local.gateway.listening NAME HOST:PORT PATH PROGRAM [ARGUMENT...]
"""

import ctypes
import http.client
import os
import socket
import struct
import sys
import time
from collections.abc import Sequence

# From linux/filter.h and asm-generic/socket.h.
SO_ATTACH_FILTER = 26
SO_DETACH_FILTER = 27
LOAD_HALF = 0x28
JUMP_IF_EQUAL = 0x15
RETURN = 0x06
WHOLE = 0xFFFF_FFFF
# What systemd hands over begins after the standard streams.
FIRST_INHERITED = 3
BACKLOG = 1024
READY_SECONDS = 60.0
PROBE_SECONDS = 5.0
PAUSE_SECONDS = 0.02


def closed_to_all_but(listener: socket.socket, port: int) -> None:
    """Drop whatever does not come from a port; a TCP segment begins with that."""
    steps = (
        (LOAD_HALF, 0, 0, 0),
        (JUMP_IF_EQUAL, 0, 1, port),
        (RETURN, 0, 0, WHOLE),
        (RETURN, 0, 0, 0),
    )
    program = ctypes.create_string_buffer(b"".join(struct.pack("=HBBI", *one) for one in steps))
    # struct sock_fprog: a length, and a pointer that the compiler aligns.
    value = struct.pack("HP", len(steps), ctypes.addressof(program))
    listener.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, value)


def open_when_ready(listener: socket.socket, probe: socket.socket, path: str) -> None:
    """Take the filter away once the program answers 200; give up when it never does."""
    deadline = time.monotonic() + READY_SECONDS
    connection = http.client.HTTPConnection("ready", timeout=PROBE_SECONDS)
    probe.settimeout(PROBE_SECONDS)
    probe.connect(listener.getsockname())
    connection.sock = probe
    while time.monotonic() < deadline:
        connection.request("GET", path)
        answer = connection.getresponse()
        answer.read()
        if answer.status == http.HTTPStatus.OK:
            listener.setsockopt(socket.SOL_SOCKET, SO_DETACH_FILTER, 0)
            return
        time.sleep(PAUSE_SECONDS)


def in_background(listener: socket.socket, probe: socket.socket, path: str) -> None:
    """Do so in a process of its own, and that one's parent ended: the program has no child."""
    child = os.fork()
    if child:
        os.waitpid(child, 0)
        return
    if os.fork() == 0:
        try:
            open_when_ready(listener, probe, path)
        finally:
            os._exit(0)
    os._exit(0)


def main(name: str, address: str, path: str, *program: str) -> None:
    """Listen, and become the program."""
    host, _, port = address.rpartition(":")
    with socket.socket() as listener:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listener.bind((host, int(port)))
        with socket.socket() as probe:
            probe.bind((host, 0))
            closed_to_all_but(listener, probe.getsockname()[1])
            listener.listen(BACKLOG)
            in_background(listener, probe, path)
        hand_over(listener, name, program)


def hand_over(listener: socket.socket, name: str, program: Sequence[str]) -> None:
    """Replace this process by a program that takes over the socket by systemd's protocol."""
    os.dup2(listener.fileno(), FIRST_INHERITED)
    # It may have had that number before, and then it still closes itself.
    os.set_inheritable(FIRST_INHERITED, True)  # noqa: FBT003 - takes no keywords
    activation = {"LISTEN_PID": str(os.getpid()), "LISTEN_FDS": "1", "LISTEN_FDNAMES": name}
    os.execve(program[0], list(program), {**os.environ, **activation})  # noqa: S606 - arguments of our own


if __name__ == "__main__":
    main(*sys.argv[1:])
