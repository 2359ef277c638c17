"""The supervisor distinguishes a slow start from a stuck one."""

import sys
import time
from contextlib import nullcontext
from pathlib import Path

import pytest

from local.components.managed_process import ManagedProcess
from local.components.probes import NotReadyError
from local.supervisor import ComponentFailedError, Supervisor

TIMEOUT_SECONDS = 1.0


@pytest.mark.parametrize("is_busy", [True, False])
async def test_start_timeout_is_extended_only_for_busy_process(
    tmp_path: Path, *, is_busy: bool
) -> None:
    ready_at = time.monotonic() + (2.5 if is_busy else 5) * TIMEOUT_SECONDS

    async def probe() -> None:
        if time.monotonic() < ready_at:
            raise NotReadyError("starting")

    command = (sys.executable, "-c", "while True: pass") if is_busy else ("sleep", "60")
    process = ManagedProcess(
        name="slow", command=command, ready=probe, start_timeout=TIMEOUT_SECONDS, cwd=tmp_path
    )
    supervisor = Supervisor([process], logs=tmp_path, mark=str(tmp_path), changed=lambda: None)
    try:
        with nullcontext() if is_busy else pytest.raises(ComponentFailedError):
            await supervisor.start(["slow"])
    finally:
        await supervisor.stop()
