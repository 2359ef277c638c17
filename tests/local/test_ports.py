"""Ports of tests: nobody else's while the process lives."""

import socket
import subprocess
import sys
from pathlib import Path

import pytest

from local import ports
from local.configuration import ROOT

OUTGOING = int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
PRINT = "from local import ports; print(*ports.free_ports().values())"
OFFSET_AND_BLOCKS = """
import contextlib
from local import ports
print(ports.free_offset())
with contextlib.suppress(RuntimeError):
    while True:
        print(*ports.free_ports().values())
"""


def test_two_processes_never_get_the_same_ports_nor_those_of_outgoing_connections() -> None:
    mine = {port for _ in range(20) for port in ports.free_ports().values()}
    assert len(mine) == 20 * len(ports.DEFAULTS)
    assert max(mine) < OUTGOING
    done = subprocess.run(
        [sys.executable, "-c", PRINT], cwd=ROOT, check=True, capture_output=True, timeout=60
    )
    assert not mine & {int(port) for port in done.stdout.split()}


def test_the_ports_of_an_offset_are_in_no_block_that_is_given_out(tmp_path: Path) -> None:
    # With locks in a folder of its own, as it takes all blocks.
    done = subprocess.run(
        [sys.executable, "-c", OFFSET_AND_BLOCKS],
        cwd=ROOT,
        env={"TMPDIR": str(tmp_path)},
        check=True,
        capture_output=True,
        timeout=60,
    )
    offset, *others = map(int, done.stdout.split())
    moved = set(ports.load({ports.OFFSET: str(offset)}).values())
    assert max(moved) < OUTGOING
    assert len(others) > 200 * len(ports.DEFAULTS)
    assert not moved & set(others)


def test_one_offset_moves_every_port_and_a_variable_of_its_own_wins() -> None:
    moved = ports.load({"ETN_PORT_OFFSET": "100", "ETN_PORT_SMTP": "2525"})
    assert moved == {name: port + 100 for name, port in ports.DEFAULTS.items()} | {"smtp": 2525}
    assert not set(moved.values()) & set(ports.DEFAULTS.values())


@pytest.mark.parametrize("text", ["-1", "x", "1.5", "38519", "99999999999"])
def test_an_offset_that_cannot_be_is_refused_with_its_range(text: str) -> None:
    with pytest.raises(
        ValueError, match="ETN_PORT_OFFSET: expected a whole number from 0 to 38518"
    ):
        ports.load({"ETN_PORT_OFFSET": text})
    assert max(ports.load({"ETN_PORT_OFFSET": "38518"}).values()) == 65535


@pytest.mark.parametrize("offset", ["", "100"])
def test_two_ports_that_are_the_same_are_both_named(offset: str) -> None:
    taken = str(ports.load({"ETN_PORT_OFFSET": offset})["users"])
    with pytest.raises(ValueError, match="ETN_PORT_USERS and ETN_PORT_REDIS: expected different"):
        ports.load({"ETN_PORT_OFFSET": offset, "ETN_PORT_REDIS": taken})


def test_stored_data_keep_their_ports_unless_others_are_asked_for() -> None:
    kept = ports.load({"ETN_PORT_OFFSET": "1000"})
    assert ports.load({}, kept) == kept
    moved = ports.load({"ETN_PORT_GATEWAY": "8181"}, kept)
    assert moved == {**kept, "gateway": 8181}


@pytest.mark.parametrize("offset", ["0", "1000"])
def test_a_part_that_is_new_since_has_its_port_beside_the_kept_ones(offset: str) -> None:
    now = ports.load({"ETN_PORT_OFFSET": offset})
    before = {name: port for name, port in now.items() if name != "frontend"}
    assert ports.completed(before) == now


@pytest.mark.parametrize(
    "environ", [{"ETN_PORT_OFFSET": "100"}, {"ETN_PORT_MONGOD": "3"}, {"ETN_PORT_RABBITMQ": "3"}]
)
def test_databases_are_not_moved_away_from_their_data(environ: dict[str, str]) -> None:
    with pytest.raises(ValueError, match=r"data here were made with \w+ on port \d+.*make reset"):
        ports.load(environ, ports.load({}))


def test_the_taken_port_of_a_database_with_data_is_not_one_to_move() -> None:
    with socket.create_server(("127.0.0.1", 0)) as held:
        port = held.getsockname()[1]
        with pytest.raises(ports.PortsTakenError, match="end what listens there") as refusal:
            ports.check_free({"mongod": port}, stored=True)
        assert ports.OFFSET not in str(refusal.value)
        with pytest.raises(ports.PortsTakenError, match="ETN_PORT_REDIS=<port>"):
            ports.check_free({"redis": port}, stored=True)


def test_offsets_that_are_given_back_never_run_out() -> None:
    for _ in range(50):
        ports.release_offset(ports.free_offset())
