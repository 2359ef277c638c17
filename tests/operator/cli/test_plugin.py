"""Tests for ``kubectl etn`` against a real API server. Only ``kubectl exec`` is simulated."""

import asyncio
import json
import os
import subprocess
import sys
import tarfile
from argparse import Namespace
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import httpx
import pytest

from cluster.installation import NAME, Installation
from eventonight_operator.cli import plugin as plugin_module
from eventonight_operator.cli import render, support_bundle
from eventonight_operator.engine.manual_credentials import MANUAL_CREDENTIALS

KUBECTL = """#!/bin/sh
# There is no kubelet, so run `kubectl exec` commands locally.
case " $* " in
*" exec "*) while [ "$1" != -- ]; do shift; done; shift; shift; exec {python} "$@";;
*) exec {kubectl} "$@";;
esac
"""


def plugin(installation: Installation, tmp: Path, *args: str) -> subprocess.CompletedProcess[str]:
    folder = tmp / "bin"
    folder.mkdir(exist_ok=True)
    wrapper = folder / "kubectl"
    wrapper.write_text(KUBECTL.format(python=sys.executable, kubectl=installation.api.kubectl))
    wrapper.chmod(0o755)
    root = Path(__file__).parents[3]
    return subprocess.run(
        [sys.executable, "-m", "eventonight_operator.cli.plugin", *args],
        env={
            "PATH": f"{folder}:{os.environ['PATH']}",
            "HOME": str(tmp),
            "KUBECONFIG": str(installation.api.folder / f"kubeconfig-{installation.unique_name}"),
            "PYTHONPATH": f"{root}:{root / 'operator'}",
            "COLUMNS": "200",
            "PORT": str(installation.operators[0].port) if installation.operators else "",
        },
        cwd=tmp,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )


async def create_operator_deployment(installation: Installation) -> None:
    """Create a placeholder for the operator Deployment that the plugin searches for."""
    label = {"app.kubernetes.io/name": "eventonight-operator"}
    container = {"name": "operator", "image": "eventonight:test"}
    body = {
        "metadata": {"name": "eventonight-operator", "labels": label},
        "spec": {
            "selector": {"matchLabels": label},
            "template": {"metadata": {"labels": label}, "spec": {"containers": [container]}},
        },
    }
    (await installation.http.post(installation.path("deployments"), json=body)).raise_for_status()


@pytest.mark.apiserver
async def test_plugin_commands_inspect_and_control_installation(
    installation: Installation, tmp_path: Path
) -> None:
    await installation.create()
    operator = installation.operator()
    await installation.wait_for_condition("Ready", "True")
    await create_operator_deployment(installation)

    async def call(*args: str) -> subprocess.CompletedProcess[str]:
        return await asyncio.to_thread(plugin, installation, tmp_path, *args)

    result = await call("status")
    # The installation is Ready, but has no pods on which the journey could pass.
    assert result.returncode == 1, result.stderr
    for word in (
        "○ dev",
        "sales are not verified: no ready pod",
        "users 1/1",
        "users_queue",
        "primary",
        installation.unique_name,
        "AllReady",
    ):
        assert word in result.stdout, result.stdout
    result = await call("diff", NAME)
    assert (result.returncode, result.stdout) == (0, "No differences.\n"), result.stdout
    assert "paused" not in result.stdout
    result = await call("pause")
    assert result.returncode == 0, result.stderr
    await installation.wait_for_condition("Paused", "True")
    await installation.wait_for_event("ReconcilePaused")
    before = len(list(installation.api.writes()))
    async with await installation.servers.rabbitmq() as broker:
        path = f"queues/{installation.unique_name}/media_queue"
        await broker.delete(path)
        result = await call("diff")
        assert result.returncode == 1
        assert "rabbitmq: create queue media_queue" in result.stdout
        assert (await broker.get(path)).status_code == 404
    assert installation.writes(before) == []
    assert (await call("status")).returncode == 1
    result = await call("rotate", "messaging")
    assert (result.returncode, "rotation is pending" in result.stderr) == (0, True)
    assert "messaging is still pending" in (await call("rotate", "identity")).stderr
    assert (await call("resume")).returncode == 0
    await installation.wait_for_event("CredentialsRotated")
    await installation.wait_for_condition("Ready", "True")
    rotated, _, left_out = (await call("rotate", "all")).stdout.partition("Not rotated")
    assert "secret users-mongodb" in rotated
    assert "secret rabbitmq-admin is not managed by the operator" in left_out
    assert all(f"#{manual.section} " in left_out for manual in MANUAL_CREDENTIALS)
    await installation.wait_for_condition("Ready", "True")
    result = await call("dlq", "list")
    assert result.stdout.split()[:2] == ["users_queue", "0"]
    assert (await call("dlq", "replay")).returncode == 2
    assert (await call("status", "nobody")).returncode == 2
    result = await call("report", "-o", "report.tar.gz")
    assert result.returncode == 0, result.stderr
    await _assert_no_secrets(installation, tmp_path / "report.tar.gz")
    operator.stop()


@pytest.mark.apiserver
async def test_overview_is_localhost_only_and_status_works_without_it(
    installation: Installation, tmp_path: Path
) -> None:
    await installation.create()
    operator = installation.operator()
    await installation.wait_for_condition("Ready", "True")
    await create_operator_deployment(installation)

    async def get(name: str, source: str) -> httpx.Response:
        transport = httpx.AsyncHTTPTransport(local_address=source)
        async with httpx.AsyncClient(transport=transport, timeout=30) as http:
            return await http.get(f"http://127.0.0.1:{operator.port}/overview/{name}")

    (states,) = (await get(NAME, "127.0.0.1")).json()["members"].values()
    assert [*states.values()] == ["PRIMARY"]
    assert (await get("nobody", "127.0.0.1")).status_code == 404
    assert (await get(NAME, "127.0.0.6")).status_code == 403
    operator.stop()
    fallback = await asyncio.to_thread(plugin, installation, tmp_path, "status")
    assert "primary" in fallback.stdout, fallback.stderr


async def _assert_no_secrets(installation: Installation, path: Path) -> None:
    with tarfile.open(path) as archive:
        texts = {
            member.name.rpartition("/")[2]: content.read().decode()
            for member in archive
            if (content := archive.extractfile(member)) is not None
        }
    assert {
        "resource.json",
        "operator.log",
        "events.txt",
        "secrets.json",
        "inspection.json",
    } <= set(texts)
    all_text = "\n".join(texts.values())
    for value in support_bundle.values(await installation.items("secrets")):
        assert value not in all_text
    assert "password" in texts["secrets.json"]


def document(**status: Any) -> dict[str, Any]:
    metadata = {"name": "dev", "namespace": "ns", "generation": 2}
    return {"metadata": metadata, "status": status}


def condition(generation: int, verdict: str = "True") -> dict[str, Any]:
    return {
        "type": "Ready",
        "status": verdict,
        "reason": "AllReady",
        "message": "",
        "observedGeneration": generation,
        "lastTransitionTime": "2026-01-01T00:00:00Z",
    }


def test_is_ready_requires_true_condition_for_current_generation() -> None:
    assert render.is_ready(document(conditions=[condition(2)]))
    assert not render.is_ready(document(conditions=[condition(1)]))
    assert not render.is_ready(document(conditions=[condition(2, "Unknown")]))
    assert not render.is_ready({"metadata": document()["metadata"]})


def test_support_bundle_redacts_secret_values_except_usernames(tmp_path: Path) -> None:
    secret = {
        "metadata": {"name": "users-rabbitmq"},
        "data": {"username": "dXNlcnM=", "password": "aHVudGVyMi1odW50ZXIy"},
    }
    path = tmp_path / "bundle.tar.gz"
    text = "users hunter2-hunter2 aHVudGVyMi1odW50ZXIy redis://:in-no-secret@x/0 mailto a@x"
    support_bundle.write(path, {"a.txt": text}, [secret])
    with tarfile.open(path) as archive:
        content = archive.extractfile("eventonight-report/a.txt")
        listed = archive.extractfile("eventonight-report/secrets.json")
        assert content is not None
        assert listed is not None
        assert content.read().decode() == "users (hidden) (hidden) redis://(hidden)@x/0 mailto a@x"
        assert json.loads(listed.read()) == {"users-rabbitmq": ["password", "username"]}
    assert path.stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize(
    "args", [["-n", "night", "status"], ["status", "-n", "night"], ["status", "--namespace=night"]]
)
def test_namespace_option_is_accepted_before_or_after_command(args: list[str]) -> None:
    parsed = plugin_module._parser().parse_args(args)
    assert (parsed.namespace, parsed.context, parsed.name) == ("night", "", "")


@pytest.mark.parametrize(
    "text",
    [
        "redis://:p@hunter2@host",
        "- name: API_TOKEN\n  value: hunter2",
        "- name: TLS_KEY\n  value: |\n    a\n    hunter2",
        '{"name":"DB_PASSWORD","value":"hunter2"}',
    ],
)
def test_support_bundle_redacts_credentials_in_urls_and_env_variables(text: str) -> None:
    assert "hunter2" not in support_bundle.redacted(text, [])


@pytest.mark.parametrize(("backups", "exit_status"), [("True", 0), ("False", 1), ("Unknown", 1)])
def test_status_of_ready_installation_fails_unless_backups_are_healthy(
    backups: str, exit_status: int
) -> None:
    common = {"reason": "", "message": "", "observedGeneration": 1, "lastTransitionTime": ""}
    conditions = [
        {"type": "Ready", "status": "True", **common},
        {"type": "Selling", "status": "True", **common},
        {"type": "BackupsHealthy", "status": backups, **common},
    ]
    cluster = Mock(overview=Mock(return_value=None))
    cluster.resource.return_value = {
        "metadata": {"name": NAME, "namespace": "night", "generation": 1},
        "spec": {},
        "status": {"conditions": conditions},
    }
    assert plugin_module.status(cluster, Namespace(name="", tonight=False)) == exit_status


def test_status_shows_shard_of_each_database() -> None:
    resource = document(shards=[{"database": "ticketing_db", "shard": "sales"}])
    text = render.format_installation(resource, {"members": {"rs0": {"router:27017": "MONGOS"}}})
    assert "router:27017 mongos" in text
    assert "ticketing_db on shard sales" in text
