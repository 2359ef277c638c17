"""Port configuration of the local stack and port reservation for tests."""

import socket
import subprocess
import sys
from pathlib import Path

import pytest

from local import ports
from local.configuration import ROOT

FIRST_EPHEMERAL_PORT = int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
PRINT = "from local import ports; print(*ports.free_ports().values())"
OFFSET_AND_BLOCKS = """
import contextlib
from local import ports
print(ports.free_offset())
with contextlib.suppress(RuntimeError):
    while True:
        print(*ports.free_ports().values())
"""


def test_reserved_ports_are_unique_across_processes_and_not_ephemeral() -> None:
    mine = {port for _ in range(20) for port in ports.free_ports().values()}
    assert len(mine) == 20 * len(ports.DEFAULTS)
    assert max(mine) < FIRST_EPHEMERAL_PORT
    result = subprocess.run(
        [sys.executable, "-c", PRINT], cwd=ROOT, check=True, capture_output=True, timeout=60
    )
    assert not mine & {int(port) for port in result.stdout.split()}


def test_reserved_offset_does_not_overlap_reserved_port_blocks(tmp_path: Path) -> None:
    # Use a private lock directory, because the subprocess reserves every port block.
    result = subprocess.run(
        [sys.executable, "-c", OFFSET_AND_BLOCKS],
        cwd=ROOT,
        env={"TMPDIR": str(tmp_path)},
        check=True,
        capture_output=True,
        timeout=60,
    )
    offset, *others = map(int, result.stdout.split())
    moved = set(ports.load({ports.OFFSET: str(offset)}).values())
    assert max(moved) < FIRST_EPHEMERAL_PORT
    assert len(others) > 200 * len(ports.DEFAULTS)
    assert not moved & set(others)


def test_port_offset_shifts_all_ports_unless_overridden() -> None:
    moved = ports.load({"ETN_PORT_OFFSET": "100", "ETN_PORT_SMTP": "2525"})
    assert moved == {name: port + 100 for name, port in ports.DEFAULTS.items()} | {"smtp": 2525}
    assert not set(moved.values()) & set(ports.DEFAULTS.values())


@pytest.mark.parametrize("text", ["-1", "x", "1.5", "38519", "99999999999"])
def test_invalid_port_offset_is_rejected_with_valid_range(text: str) -> None:
    with pytest.raises(
        ValueError, match="ETN_PORT_OFFSET: expected a whole number from 0 to 38518"
    ):
        ports.load({"ETN_PORT_OFFSET": text})
    assert max(ports.load({"ETN_PORT_OFFSET": "38518"}).values()) == 65535


@pytest.mark.parametrize("offset", ["", "100"])
def test_duplicate_port_error_names_both_variables(offset: str) -> None:
    taken = str(ports.load({"ETN_PORT_OFFSET": offset})["users"])
    with pytest.raises(ValueError, match="ETN_PORT_USERS and ETN_PORT_REDIS: expected different"):
        ports.load({"ETN_PORT_OFFSET": offset, "ETN_PORT_REDIS": taken})


def test_saved_ports_are_reused_unless_overridden() -> None:
    saved = ports.load({"ETN_PORT_OFFSET": "1000"})
    assert ports.load({}, saved) == saved
    moved = ports.load({"ETN_PORT_GATEWAY": "8181"}, saved)
    assert moved == {**saved, "gateway": 8181}


@pytest.mark.parametrize("offset", ["0", "1000"])
def test_new_component_gets_same_offset_as_saved_ports(offset: str) -> None:
    now = ports.load({"ETN_PORT_OFFSET": offset})
    before = {name: port for name, port in now.items() if name != "frontend"}
    assert ports.with_missing_ports(before) == now


@pytest.mark.parametrize(
    "environ", [{"ETN_PORT_OFFSET": "100"}, {"ETN_PORT_MONGOD": "3"}, {"ETN_PORT_RABBITMQ": "3"}]
)
def test_changing_database_port_with_existing_data_is_rejected(environ: dict[str, str]) -> None:
    with pytest.raises(ValueError, match=r"data was created with \w+ on port \d+.*make reset"):
        ports.load(environ, ports.load({}))


def test_busy_database_port_with_existing_data_does_not_suggest_moving_it() -> None:
    with socket.create_server(("127.0.0.1", 0)) as held:
        port = held.getsockname()[1]
        with pytest.raises(ports.PortsTakenError, match="stop the process using it") as error:
            ports.check_free({"mongod": port}, has_data=True)
        assert ports.OFFSET not in str(error.value)
        with pytest.raises(ports.PortsTakenError, match="ETN_PORT_REDIS=<port>"):
            ports.check_free({"redis": port}, has_data=True)


def test_released_port_offsets_can_be_reused() -> None:
    for _ in range(50):
        ports.release_offset(ports.free_offset())
