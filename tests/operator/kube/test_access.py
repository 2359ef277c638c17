"""Tests for the kubeconfig authentication methods against a real API server."""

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
# An exec credential plugin that counts its runs.
EXEC_PLUGIN = """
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


def exec_user(folder: Path, status: dict[str, str], script: str = EXEC_PLUGIN) -> dict[str, Any]:
    """Return a kubeconfig user that authenticates with an exec plugin."""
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


async def assert_can_read(cluster_access: access.Access) -> None:
    async with Kube(cluster_access) as kube:
        namespace = await kube.get("Namespace", "kube-system")
        assert namespace is not None
        assert namespace["metadata"]["name"] == kube.namespace == "kube-system"


@pytest.mark.parametrize(("year", "runs"), [("2999", "x"), ("2001", "xx")])
async def test_exec_plugin_runs_again_only_after_token_expires(
    api: ApiServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, year: str, runs: str
) -> None:
    monkeypatch.setattr(access, "RENEW_SECONDS", 0.0)
    login = {"token": TOKEN, "expirationTimestamp": f"{year}-01-01T00:00:00Z"}
    path = kubeconfig(api, tmp_path, exec_user(tmp_path, login))
    await assert_can_read(await find({"KUBECONFIG": path}))
    assert (tmp_path / "runs").read_text() == runs


async def test_failing_exec_plugin_raises_access_error(api: ApiServer, tmp_path: Path) -> None:
    path = kubeconfig(api, tmp_path, exec_user(tmp_path, {}, "raise SystemExit('sign in first')"))
    with pytest.raises(AccessError, match="returned no credentials"):
        await find({"KUBECONFIG": path})


async def test_in_cluster_config_uses_service_account(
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
    await assert_can_read(await find({"KUBERNETES_SERVICE_HOST": host}))


async def test_client_certificate_is_loaded_from_kubeconfig(api: ApiServer, tmp_path: Path) -> None:
    certificate, key = ((api.folder / name).read_bytes() for name in ("certificate", "key"))
    user = {
        "client-certificate-data": base64.b64encode(certificate).decode(),
        "client-key-data": base64.b64encode(key).decode(),
    }
    configuration, _ = await find({"KUBECONFIG": kubeconfig(api, tmp_path, user)})
    assert content(configuration.cert_file) == certificate
    assert content(configuration.key_file) == key


async def test_kubeconfig_path_list_and_token_file_are_supported(
    api: ApiServer, tmp_path: Path
) -> None:
    (tmp_path / "token").write_text(TOKEN)
    path = kubeconfig(api, tmp_path, {"tokenFile": "token"})
    await assert_can_read(
        await find({"KUBECONFIG": os.pathsep.join([str(tmp_path / "none"), path])})
    )


async def test_unauthorized_and_unreachable_errors_have_readable_messages(
    api: ApiServer, tmp_path: Path
) -> None:
    path = kubeconfig(api, tmp_path, {"token": "stranger"})
    async with Kube(await find({"KUBECONFIG": path})) as kube:
        with pytest.raises(KubeError, match=r"^get Lease: Unauthorized$") as rejected:
            await kube.get("Lease", "x")
    assert rejected.value.status == 401
    path = kubeconfig(api, tmp_path, {"token": TOKEN}, "https://127.0.0.1:1")
    async with Kube(await find({"KUBECONFIG": path})) as kube:
        with pytest.raises(
            KubeError, match=r"^get Lease: https://127\.0\.0\.1:1: Conn"
        ) as unreachable:
            await kube.get("Lease", "x")
    assert (unreachable.value.status, unreachable.value.reason) == (0, "DependencyTimeout")


async def test_missing_kubeconfig_raises_access_error(tmp_path: Path) -> None:
    with pytest.raises(AccessError, match="none: "):
        await find({"KUBECONFIG": str(tmp_path / "none")})


async def test_credential_renewal_continues_after_caller_times_out(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(access, "RENEW_SECONDS", 0.0)
    proceed = asyncio.Event()
    finished = asyncio.Event()

    async def log_in(_: object) -> None:
        await proceed.wait()
        finished.set()

    renewal = access._Renewal(log_in)
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(renewal.run(Configuration()), 0.05)
    proceed.set()
    await asyncio.wait_for(finished.wait(), 5)


async def test_renewed_certificate_from_exec_plugin_is_used(
    api: ApiServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(access, "RENEW_SECONDS", 0.0)
    status = tmp_path / "status"

    def issue(user: str) -> None:
        pem = api.clients.certificate(user).read_text()
        status.write_text(json.dumps({"clientCertificateData": pem, "clientKeyData": pem}))

    issue("ada")
    login = exec_user(tmp_path, {}, EXEC_PLUGIN.replace("sys.argv[1]", f"open('{status}').read()"))
    cluster_access = await find({"KUBECONFIG": kubeconfig(api, tmp_path, login)})
    async with Kube(cluster_access) as kube, access.session_of(cluster_access) as session:
        for user in ("ada", "bea"):
            issue(user)
            error = await (await session.get(f"{api.url}/api/v1/pods")).json()
            assert f'User "{user}" cannot' in error["message"]
            with pytest.raises(KubeError, match=f'User "{user}" cannot'):
                await kube.get("Lease", "x")


async def test_watch_session_verifies_configured_tls_server_name(
    api: ApiServer, tmp_path: Path
) -> None:
    path = kubeconfig(api, tmp_path, {"token": TOKEN}, api.url.replace("127.0.0.1", "localhost"))
    cluster_access = await find({"KUBECONFIG": path})
    cluster_access.configuration.tls_server_name = "127.0.0.1"
    url = f"{cluster_access.configuration.host}/api"
    async with access.session_of(cluster_access) as session:
        assert (await session.get(url)).status == 200
        with pytest.raises(aiohttp.ClientConnectorCertificateError):
            await session.get(url, middlewares=())


async def test_watch_session_picks_up_new_token(
    api: ApiServer, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(access, "RENEW_SECONDS", 0.0)
    (tmp_path / "token").write_text("stranger")
    cluster_access = await find({"KUBECONFIG": kubeconfig(api, tmp_path, {"tokenFile": "token"})})
    async with access.session_of(cluster_access) as session:
        assert (await session.get(f"{api.url}/api")).status == 401
        (tmp_path / "token").write_text(TOKEN)
        assert (await session.get(f"{api.url}/api")).status == 200


async def test_watcher_that_swallows_cancellation_is_still_stopped() -> None:
    async def watcher() -> None:
        with suppress(asyncio.CancelledError):
            await asyncio.Event().wait()
        await asyncio.Event().wait()

    task = asyncio.create_task(watcher(), name=f"{watches.WATCHER}services")
    await asyncio.wait_for(watches._cancel({task}), 10)
