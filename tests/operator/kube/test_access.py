"""Ways to a real API server: the logins that kubeconfigs have."""

import asyncio
import base64
import json
import os
import sys
from contextlib import suppress
from pathlib import Path
from typing import Any

import aiohttp
import pytest
import yaml
from kubernetes.aio.client import Configuration
from kubernetes.aio.config import incluster_config

from cluster.apiserver import TOKEN, ApiServer
from eventonight_operator.kube import access
from eventonight_operator.kube.access import AccessError, find
from eventonight_operator.kube.client import Kube, KubeError
from eventonight_operator.process import watches

pytestmark = pytest.mark.apiserver
# Counts how often it was run, as the clouds' login programs would ask somebody each time.
LOGIN = """
import json, os, sys
with open(os.environ["RUNS"], "a") as runs:
    runs.write("x")
version = json.loads(os.environ["KUBERNETES_EXEC_INFO"])["apiVersion"]
status = json.loads(sys.argv[1])
print(json.dumps({"apiVersion": version, "kind": "ExecCredential", "status": status}))
"""


def kubeconfig(api: ApiServer, folder: Path, user: dict[str, Any], server: str = "") -> str:
    document = yaml.safe_load(api.kubeconfig.read_text())
    document["clusters"][0]["cluster"]["server"] = server or api.url
    document["users"][0]["user"] = user
    document["contexts"][0]["context"]["namespace"] = "kube-system"
    path = folder / "kubeconfig"
    path.write_text(yaml.safe_dump(document))
    return str(path)


def program(folder: Path, status: dict[str, str], script: str = LOGIN) -> dict[str, Any]:
    """Return a user whom a program logs in."""
    return {
        "exec": {
            "apiVersion": "client.authentication.k8s.io/v1",
            "command": sys.executable,
            "args": ["-c", script, json.dumps(status)],
            "env": [{"name": "RUNS", "value": str(folder / "runs")}],
            "interactiveMode": "Never",
        }
    }


def content(name: str | None) -> bytes:
    return Path(name or "").read_bytes()


async def reads(way: access.Access) -> None:
    async with Kube(way) as kube:
        found = await kube.get("Namespace", "kube-system")
        assert found is not None
        assert found["metadata"]["name"] == kube.namespace == "kube-system"


@pytest.mark.parametrize(("year", "runs"), [("2999", "x"), ("2001", "xx")])
async def test_login_program_is_run_again_only_when_its_token_has_ended(
    api: ApiServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, year: str, runs: str
) -> None:
    monkeypatch.setattr(access, "RENEW_SECONDS", 0.0)
    login = {"token": TOKEN, "expirationTimestamp": f"{year}-01-01T00:00:00Z"}
    path = kubeconfig(api, tmp_path, program(tmp_path, login))
    await reads(await find({"KUBECONFIG": path}))
    assert (tmp_path / "runs").read_text() == runs


async def test_login_program_that_fails_is_told_of(api: ApiServer, tmp_path: Path) -> None:
    path = kubeconfig(api, tmp_path, program(tmp_path, {}, "raise SystemExit('sign in first')"))
    with pytest.raises(AccessError, match="returned no credentials"):
        await find({"KUBECONFIG": path})


async def test_pod_is_known_by_its_own_account(
    api: ApiServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "token").write_text(TOKEN)
    (tmp_path / "namespace").write_text("kube-system")
    monkeypatch.setattr(incluster_config, "SERVICE_TOKEN_FILENAME", str(tmp_path / "token"))
    monkeypatch.setattr(incluster_config, "SERVICE_CERT_FILENAME", str(api.folder / "certificate"))
    monkeypatch.setattr(access, "NAMESPACE", tmp_path / "namespace")
    host, port = api.url.removeprefix("https://").split(":")
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", host)
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", port)
    await reads(await find({"KUBERNETES_SERVICE_HOST": host}))


async def test_client_certificate_is_a_login(api: ApiServer, tmp_path: Path) -> None:
    certificate, key = ((api.folder / name).read_bytes() for name in ("certificate", "key"))
    user = {
        "client-certificate-data": base64.b64encode(certificate).decode(),
        "client-key-data": base64.b64encode(key).decode(),
    }
    configuration, _ = await find({"KUBECONFIG": kubeconfig(api, tmp_path, user)})
    assert content(configuration.cert_file) == certificate
    assert content(configuration.key_file) == key


async def test_token_file_and_files_joined_as_kubectl_joins_them(
    api: ApiServer, tmp_path: Path
) -> None:
    (tmp_path / "token").write_text(TOKEN)
    path = kubeconfig(api, tmp_path, {"tokenFile": "token"})
    await reads(await find({"KUBECONFIG": os.pathsep.join([str(tmp_path / "none"), path])}))


async def test_server_that_is_away_or_refuses_is_told_of_in_words(
    api: ApiServer, tmp_path: Path
) -> None:
    path = kubeconfig(api, tmp_path, {"token": "stranger"})
    async with Kube(await find({"KUBECONFIG": path})) as kube:
        with pytest.raises(KubeError, match=r"^get Lease: Unauthorized$") as refused:
            await kube.get("Lease", "x")
    assert refused.value.status == 401
    path = kubeconfig(api, tmp_path, {"token": TOKEN}, "https://127.0.0.1:1")
    async with Kube(await find({"KUBECONFIG": path})) as kube:
        with pytest.raises(KubeError, match=r"^get Lease: https://127\.0\.0\.1:1: Conn") as away:
            await kube.get("Lease", "x")
    assert (away.value.status, away.value.reason) == (0, "DependencyTimeout")


async def test_missing_kubeconfig_is_told_of(tmp_path: Path) -> None:
    with pytest.raises(AccessError, match="none: "):
        await find({"KUBECONFIG": str(tmp_path / "none")})


async def test_a_login_goes_on_when_its_caller_gives_up(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(access, "RENEW_SECONDS", 0.0)
    answered = asyncio.Event()
    done = asyncio.Event()

    async def log_in(_: object) -> None:
        await answered.wait()
        done.set()

    renewal = access._Renewal(log_in)
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(renewal.run(Configuration()), 0.05)
    answered.set()
    await asyncio.wait_for(done.wait(), 5)


async def test_login_program_that_gives_a_new_certificate_has_it_used(
    api: ApiServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(access, "RENEW_SECONDS", 0.0)
    status = tmp_path / "status"

    def issue(user: str) -> None:
        pem = api.clients.certificate(user).read_text()
        status.write_text(json.dumps({"clientCertificateData": pem, "clientKeyData": pem}))

    issue("ada")
    login = program(tmp_path, {}, LOGIN.replace("sys.argv[1]", f"open('{status}').read()"))
    way = await find({"KUBECONFIG": kubeconfig(api, tmp_path, login)})
    async with Kube(way) as kube, access.session_of(way) as session:
        for user in ("ada", "bea"):
            issue(user)
            refusal = await (await session.get(f"{api.url}/api/v1/pods")).json()
            assert f'User "{user}" cannot' in refusal["message"]
            with pytest.raises(KubeError, match=f'User "{user}" cannot'):
                await kube.get("Lease", "x")


async def test_watches_expect_the_server_name_of_the_kubeconfig(
    api: ApiServer, tmp_path: Path
) -> None:
    path = kubeconfig(api, tmp_path, {"token": TOKEN}, api.url.replace("127.0.0.1", "localhost"))
    way = await find({"KUBECONFIG": path})
    way.configuration.tls_server_name = "127.0.0.1"
    url = f"{way.configuration.host}/api"
    async with access.session_of(way) as session:
        assert (await session.get(url)).status == 200
        with pytest.raises(aiohttp.ClientConnectorCertificateError):
            await session.get(url, middlewares=())


async def test_watches_take_a_new_token_without_a_new_session(
    api: ApiServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(access, "RENEW_SECONDS", 0.0)
    (tmp_path / "token").write_text("stranger")
    way = await find({"KUBECONFIG": kubeconfig(api, tmp_path, {"tokenFile": "token"})})
    async with access.session_of(way) as session:
        assert (await session.get(f"{api.url}/api")).status == 401
        (tmp_path / "token").write_text(TOKEN)
        assert (await session.get(f"{api.url}/api")).status == 200


async def test_a_watcher_that_swallows_its_cancellation_holds_up_no_handover() -> None:
    async def watcher() -> None:
        with suppress(asyncio.CancelledError):
            await asyncio.Event().wait()
        await asyncio.Event().wait()

    task = asyncio.create_task(watcher(), name=f"{watches.WATCHER}services")
    await asyncio.wait_for(watches._cancel({task}), 10)
