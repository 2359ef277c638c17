"""``kubectl etn`` as people call it; only the way into the operator's pod is played."""

import asyncio
import json
import os
import subprocess
import sys
import tarfile
from pathlib import Path
from typing import Any

import httpx
import pytest

from cluster.installation import NAME, Installation
from eventonight_operator.cli import plugin as plugin_of
from eventonight_operator.cli import render, support_bundle

KUBECTL = """#!/bin/sh
# There is no kubelet: what is to run in the operator's pod runs here.
case " $* " in
*" exec "*) while [ "$1" != -- ]; do shift; done; shift; shift; exec {python} "$@";;
*) exec {kubectl} "$@";;
esac
"""


def plugin(installation: Installation, tmp: Path, *words: str) -> subprocess.CompletedProcess[str]:
    folder = tmp / "bin"
    folder.mkdir(exist_ok=True)
    wrapper = folder / "kubectl"
    wrapper.write_text(KUBECTL.format(python=sys.executable, kubectl=installation.api.kubectl))
    wrapper.chmod(0o755)
    root = Path(__file__).parents[3]
    return subprocess.run(
        [sys.executable, "-m", "eventonight_operator.cli.plugin", *words],
        env={
            "PATH": f"{folder}:{os.environ['PATH']}",
            "HOME": str(tmp),
            "KUBECONFIG": str(installation.api.folder / f"kubeconfig-{installation.mark}"),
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


async def play_operator(installation: Installation) -> None:
    """Stand in for the Deployment that the plugin looks for."""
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
async def test_an_installation_is_looked_at_and_given_orders(
    installation: Installation, tmp_path: Path
) -> None:
    await installation.create()
    operator = installation.operator()
    await installation.holds("Ready", "True")
    await play_operator(installation)

    async def call(*words: str) -> subprocess.CompletedProcess[str]:
        return await asyncio.to_thread(plugin, installation, tmp_path, *words)

    done = await call("status")
    assert done.returncode == 0, done.stderr
    for word in ("● dev", "users 1/1", "users_queue", "primary", installation.mark, "AllReady"):
        assert word in done.stdout, done.stdout
    done = await call("diff", NAME)
    assert (done.returncode, done.stdout) == (0, "No differences.\n"), done.stdout
    assert "paused" not in done.stdout
    done = await call("pause")
    assert done.returncode == 0, done.stderr
    await installation.holds("Paused", "True")
    await installation.records("ReconcilePaused")
    before = len(list(installation.api.writes()))
    async with await installation.servers.rabbitmq() as broker:
        path = f"queues/{installation.mark}/media_queue"
        await broker.delete(path)
        done = await call("diff")
        assert done.returncode == 1
        assert "rabbitmq: create queue media_queue" in done.stdout
        assert (await broker.get(path)).status_code == 404
    assert installation.writes(before) == []
    assert (await call("status")).returncode == 1
    done = await call("rotate", "messaging")
    assert (done.returncode, "rotation is pending" in done.stderr) == (0, True)
    assert "messaging is still pending" in (await call("rotate", "identity")).stderr
    assert (await call("resume")).returncode == 0
    await installation.records("CredentialsRotated")
    done = await call("dlq", "list")
    assert done.stdout.split()[:2] == ["users_queue", "0"]
    assert (await call("dlq", "replay")).returncode == 2
    assert (await call("status", "nobody")).returncode == 2
    done = await call("report", "-o", "report.tar.gz")
    assert done.returncode == 0, done.stderr
    await _is_free_of_secrets(installation, tmp_path / "report.tar.gz")
    operator.stop()


@pytest.mark.apiserver
async def test_the_overview_comes_from_the_running_process_and_only_to_its_pod(
    installation: Installation, tmp_path: Path
) -> None:
    await installation.create()
    operator = installation.operator()
    await installation.holds("Ready", "True")
    await play_operator(installation)

    async def get(name: str, source: str) -> httpx.Response:
        transport = httpx.AsyncHTTPTransport(local_address=source)
        async with httpx.AsyncClient(transport=transport, timeout=30) as http:
            return await http.get(f"http://127.0.0.1:{operator.port}/overview/{name}")

    (states,) = (await get(NAME, "127.0.0.1")).json()["members"].values()
    assert [*states.values()] == ["PRIMARY"]
    assert (await get("nobody", "127.0.0.1")).status_code == 404
    assert (await get(NAME, "127.0.0.6")).status_code == 403
    operator.stop()
    by_a_look = await asyncio.to_thread(plugin, installation, tmp_path, "status")
    assert "primary" in by_a_look.stdout, by_a_look.stderr


async def _is_free_of_secrets(installation: Installation, path: Path) -> None:
    with tarfile.open(path) as found:
        texts = {
            one.name.rpartition("/")[2]: content.read().decode()
            for one in found
            if (content := found.extractfile(one)) is not None
        }
    assert {
        "resource.json",
        "operator.log",
        "events.txt",
        "secrets.json",
        "inspection.json",
    } <= set(texts)
    whole = "\n".join(texts.values())
    for value in support_bundle.values(await installation.items("secrets")):
        assert value not in whole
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


def test_ready_is_only_what_says_so_of_the_present_generation() -> None:
    assert render.is_ready(document(conditions=[condition(2)]))
    assert not render.is_ready(document(conditions=[condition(1)]))
    assert not render.is_ready(document(conditions=[condition(2, "Unknown")]))
    assert not render.is_ready({"metadata": document()["metadata"]})


def test_a_bundle_hides_every_value_but_names(tmp_path: Path) -> None:
    secret = {
        "metadata": {"name": "users-rabbitmq"},
        "data": {"username": "dXNlcnM=", "password": "aHVudGVyMi1odW50ZXIy"},
    }
    path = tmp_path / "bundle.tar.gz"
    text = "users hunter2-hunter2 aHVudGVyMi1odW50ZXIy redis://:in-no-secret@x/0 mailto a@x"
    support_bundle.write(path, {"a.txt": text}, [secret])
    with tarfile.open(path) as found:
        content = found.extractfile("eventonight-report/a.txt")
        listed = found.extractfile("eventonight-report/secrets.json")
        assert content is not None
        assert listed is not None
        assert content.read().decode() == "users (hidden) (hidden) redis://(hidden)@x/0 mailto a@x"
        assert json.loads(listed.read()) == {"users-rabbitmq": ["password", "username"]}
    assert path.stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize(
    "words", [["-n", "night", "status"], ["status", "-n", "night"], ["status", "--namespace=night"]]
)
def test_the_namespace_may_stand_before_or_behind(words: list[str]) -> None:
    given = plugin_of._parser().parse_args(words)
    assert (given.namespace, given.context, given.name) == ("night", "", "")


@pytest.mark.parametrize(
    "text",
    [
        "redis://:p@hunter2@host",
        "- name: API_TOKEN\n  value: hunter2",
        "- name: TLS_KEY\n  value: |\n    a\n    hunter2",
        '{"name":"DB_PASSWORD","value":"hunter2"}',
    ],
)
def test_a_credential_that_is_in_no_secret_is_hidden_by_its_place(text: str) -> None:
    assert "hunter2" not in support_bundle.redacted(text, [])
