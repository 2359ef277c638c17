"""Runs the `python -m local` commands as subprocesses with their own ports and state."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

import httpx

import stack_manifest
from eventonight_operator.runtime import ca_bundles
from local import configuration, lifecycle, ports
from local.configuration import ROOT


class Command:
    """Runs `python -m local` against a temporary state directory and reserved ports."""

    def __init__(self) -> None:
        self.state = Path(tempfile.mkdtemp(prefix="eventonight-cli-"))
        # The manifest is outside the state directory, which `reset` empties.
        self._manifest = stack_manifest.write(Path(tempfile.mkdtemp(prefix="eventonight-cli-")))
        self.base_environment = {
            **os.environ,
            "ETN_STATE": str(self.state),
            "ETN_MANIFEST": str(self._manifest),
        }
        self._offset = ports.free_offset()
        self.environment = {**self.base_environment, ports.OFFSET: str(self._offset)}
        self.ports = ports.load(self.environment)
        self.config = configuration.load(
            ports=self.ports, state=self.state, manifest=self._manifest
        )

    def start(
        self, *arguments: str, fresh: bool = False, offset: str = ""
    ) -> "subprocess.Popen[str]":
        """Start a command. `fresh` omits the port offset variable, and `offset` overrides it."""
        moved = {**self.base_environment, ports.OFFSET: offset}
        return subprocess.Popen(
            [sys.executable, "-m", "local", *arguments],
            cwd=ROOT,
            env=moved if fresh or offset else self.environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def __call__(
        self, *arguments: str, seconds: float = 600, fresh: bool = False, offset: str = ""
    ) -> tuple[int, str]:
        process = self.start(*arguments, fresh=fresh, offset=offset)
        output, _ = process.communicate(timeout=seconds)
        return process.returncode, output

    def component(self, name: str) -> dict[str, Any]:
        state: dict[str, Any] = json.loads((self.state / "state.json").read_text())
        row: dict[str, Any] = state["components"][name]
        return row

    def broker(self, method: str, path: str) -> httpx.Response:
        keys = self.config.paths.secret("rabbitmq-admin")
        url = f"http://127.0.0.1:{self.ports['rabbitmq_management']}/api/{path}"
        login = (keys["username"], keys["password"])
        return httpx.request(method, url, auth=login, timeout=10, verify=ca_bundles.public())

    def clean_up(self) -> None:
        """Stop the stack if a failed test left it running, and delete its state."""
        lifecycle.stop(self.config.paths)
        shutil.rmtree(self.state, ignore_errors=True)
        shutil.rmtree(self.config.paths.postgres_folder.parent, ignore_errors=True)
        shutil.rmtree(self._manifest.parent, ignore_errors=True)
        ports.release_offset(self._offset)
