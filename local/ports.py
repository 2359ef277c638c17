"""Every port of the one-machine stack, and the variables that move them."""

import fcntl
import os
import random
import socket
import tempfile
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import IO

DEFAULTS: dict[str, int] = {
    "gateway": 8080,
    "users": 9000,
    "events": 9010,
    "media": 9020,
    "interactions": 9030,
    "chat": 9040,
    "ticketing": 9050,
    "notifications": 9060,
    "frontend": 9070,
    "portal": 8079,
    "payments": 8090,
    "keycloak": 8082,
    "keycloak_management": 8083,
    "postgres": 5433,
    "mongod": 27017,
    "rabbitmq": 5672,
    "rabbitmq_management": 15672,
    "rabbitmq_distribution": 25672,
    "epmd": 4370,
    "redis": 6379,
    "s3": 8333,
    "s3_grpc": 18333,
    "s3_master": 9333,
    "s3_master_grpc": 19333,
    "s3_volume": 9340,
    "s3_volume_grpc": 19340,
    "s3_filer": 8888,
    "s3_filer_grpc": 18888,
    "smtp": 1025,
    "prometheus": 9090,
    "alertmanager": 9093,
    "gateway_metrics": 8084,
    "rabbitmq_metrics": 15692,
}

# What these store names them by their port.
DATABASES = ("mongod", "rabbitmq")
HIGHEST = 65_535
OFFSET = "ETN_PORT_OFFSET"
MAX_OFFSET = HIGHEST - max(DEFAULTS.values())
SUGGESTED_OFFSET = 100
WEED_GRPC_OFFSET = 10_000
LOWEST_BLOCK = 12_000
HIGHEST_BLOCK = 22_000
BLOCK = 40
# These keep every port below those of outgoing connections.
OFFSETS = range(200, 5_000, 10)
Ports = Mapping[str, int]
_locks: dict[int, IO[str]] = {}


class PortsTakenError(Exception):
    """Names each port that something else listens on, and the variable that moves it."""


def variable(name: str) -> str:
    """Return the environment variable of a port."""
    return f"ETN_PORT_{name.upper()}"


def load(environ: Mapping[str, str] = os.environ, kept: Ports | None = None) -> dict[str, int]:
    """Return the ports: defaults, all moved by the offset, single ones by their own variables.

    Args:
        environ: names them.
        kept: those that the stored data were made on. They are the defaults then, and databases
            stay on theirs, as each knows itself by its address.

    Raises:
        ValueError: names the variable that is wrong, or the two ports that are the same.
    """
    offset = _offset(environ)
    defaults = {name: default + offset for name, default in DEFAULTS.items()}
    if kept and not environ.get(OFFSET):
        defaults |= kept
    ports = {}
    for name, default in defaults.items():
        text = environ.get(variable(name), "") or str(default)
        if not text.isdecimal() or not 1 <= int(text) <= HIGHEST:
            raise ValueError(f"{variable(name)}: expected a port from 1 to 65535, got {text!r}")
        ports[name] = int(text)
    _check_distinct(ports)
    _check_unmoved(ports, kept or {})
    return ports


def completed(kept: Ports) -> Ports:
    """Return ports that were kept, with those of parts that are new since, moved as all others."""
    offsets = {port - DEFAULTS[name] for name, port in kept.items() if name in DEFAULTS}
    offset = offsets.pop() if len(offsets) == 1 else 0
    return {name: port + offset for name, port in DEFAULTS.items()} | dict(kept)


def _check_unmoved(ports: Ports, kept: Ports) -> None:
    for name in DATABASES:
        if name in kept and kept[name] != ports[name]:
            raise ValueError(
                f"the data here were made with {name} on port {kept[name]}, not {ports[name]}:"
                f" leave out {OFFSET} and {variable(name)}, or forget the data with `make reset`"
            )


def _offset(environ: Mapping[str, str]) -> int:
    text = environ.get(OFFSET, "") or "0"
    if not text.isdecimal() or int(text) > MAX_OFFSET:
        raise ValueError(f"{OFFSET}: expected a whole number from 0 to {MAX_OFFSET}, got {text!r}")
    return int(text)


def _check_distinct(ports: Ports) -> None:
    owners: dict[int, str] = {}
    for name, port in ports.items():
        other = owners.setdefault(port, name)
        if other != name:
            both = f"{variable(other)} and {variable(name)}"
            raise ValueError(f"{both}: expected different ports, both are {port}")


def free_ports() -> dict[str, int]:
    """Return ports that are this process' own until it ends, for tests.

    They come as a locked block below the range that the kernel gives to outgoing connections:
    a port that is merely free now may be taken by one before its server starts.

    Raises:
        RuntimeError: every block is taken.
    """
    blocks = list(range(LOWEST_BLOCK, HIGHEST_BLOCK, BLOCK))
    random.shuffle(blocks)
    for first in blocks:
        ports = _in_block(first)
        if _lock(first) and all(map(is_free, ports.values())):
            return ports
    raise RuntimeError("no block of ports is free")


def free_offset() -> int:
    """Return an offset that moves every port to one of this process' own, for tests.

    The blocks that they fall into are locked: `free_ports` gives those to nobody else.

    Raises:
        RuntimeError: no offset is free.
    """
    for offset in random.sample(OFFSETS, len(OFFSETS)):
        moved = [port + offset for port in DEFAULTS.values()]
        if all(map(is_free, moved)) and _lock(*_blocks_of(moved)):
            return offset
    raise RuntimeError("no offset of ports is free")


def release_offset(offset: int) -> None:
    """Give back what `free_offset` locked: hardly more than a dozen offsets fit at once."""
    for block in _blocks_of(port + offset for port in DEFAULTS.values()):
        _locks.pop(block).close()


def _blocks_of(ports: Iterable[int]) -> set[int]:
    """Return the first port of each block that may have one of these, also as a gRPC port."""
    own = (port - WEED_GRPC_OFFSET if port >= HIGHEST_BLOCK else port for port in ports)
    return {port - port % BLOCK for port in own if port >= LOWEST_BLOCK}


def _in_block(first: int) -> dict[str, int]:
    ports = {name: first + index for index, name in enumerate(DEFAULTS)}
    # SeaweedFS' masters expect the gRPC port of each part this far above its own.
    for name in ("s3", "s3_master", "s3_volume", "s3_filer"):
        ports[f"{name}_grpc"] = ports[name] + WEED_GRPC_OFFSET
    return ports


def _lock(*blocks: int) -> bool:
    """Take all blocks or none for this process; the locks go with it, however it ends."""
    folder = Path(tempfile.gettempdir())
    files = [(folder / f"eventonight-ports-{first}.lock").open("w") for first in blocks]
    try:
        for file in files:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        for file in files:
            file.close()
        return False
    _locks.update(zip(blocks, files, strict=True))
    return True


def is_free(port: int) -> bool:
    """Tell whether nobody listens on a loopback port."""
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def check_free(ports: Ports, *, stored: bool = False) -> None:
    """Check that every port can be listened on.

    Args:
        ports: what to look at.
        stored: whether there are data, whose databases stay on their ports.

    Raises:
        PortsTakenError: names all that are taken, and what to do.
    """
    taken = [
        f"port {port} ({name}) is taken; {_way_out(name, stored=stored)}"
        for name, port in ports.items()
        if not is_free(port)
    ]
    if taken and not stored:
        taken.append(f"or move all ports at once: {OFFSET}={SUGGESTED_OFFSET} make up")
    if taken:
        raise PortsTakenError("\n".join(taken))


def _way_out(name: str, *, stored: bool) -> str:
    if stored and name in DATABASES:
        return "end what listens there, as the data here were made on it"
    return f"move it with {variable(name)}=<port>"
