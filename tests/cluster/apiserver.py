"""A real Kubernetes API server for tests, run from the binaries in KUBEBUILDER_ASSETS."""

import base64
import json
import os
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from http import HTTPStatus
from pathlib import Path
from typing import Any

import httpx
import yaml

from local.ports import free_ports
from stand_ins.authority import CertificateAuthority

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
ROOT = Path(__file__).parents[2]
TOKEN = "letmein"
FRONT_PROXY = "front-proxy-client"
AUDIT = """
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted]
rules:
- {level: None, verbs: [get, list, watch]}
- {level: Metadata}
"""


class ApiServer:
    """etcd and kube-apiserver on free ports, with RBAC and an audit log of every write."""

    def __init__(self) -> None:
        assets = os.environ.get("KUBEBUILDER_ASSETS", "")
        assert assets, "set KUBEBUILDER_ASSETS to the folder of etcd and kube-apiserver"
        self.folder = Path(tempfile.mkdtemp(prefix="eventonight-api-"))
        client, peer, secure, *_ = free_ports().values()
        self.url = f"https://127.0.0.1:{secure}"
        self.kubectl = f"{assets}/kubectl"
        self.clients = CertificateAuthority(self.folder / "clients")
        self._processes = [
            self._etcd(assets, client, peer),
            self._server(assets, client, secure),
        ]
        self.http = self.client(TOKEN)
        self._wait_ready()
        self.kubeconfig = self.kubeconfig_of(TOKEN, "kubeconfig")

    def _etcd(self, assets: str, client: int, peer: int) -> subprocess.Popen[bytes]:
        return subprocess.Popen(
            [
                f"{assets}/etcd",
                f"--data-dir={self.folder}/etcd",
                f"--listen-client-urls=http://127.0.0.1:{client}",
                f"--advertise-client-urls=http://127.0.0.1:{client}",
                f"--listen-peer-urls=http://127.0.0.1:{peer}",
                "--unsafe-no-fsync",
            ],
            stderr=subprocess.DEVNULL,
        )

    def _server(self, assets: str, etcd: int, secure: int) -> subprocess.Popen[bytes]:
        folder = self.folder
        (folder / "tokens.csv").write_text(f"{TOKEN},admin,admin,system:masters\n")
        (folder / "audit.yaml").write_text(AUDIT)
        args = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2"]
        args += ["-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1"]
        args += ["-keyout", f"{folder}/key", "-out", f"{folder}/certificate"]
        subprocess.run(args, check=True, capture_output=True, timeout=60)
        proxy = CertificateAuthority(folder / "front-proxy")
        caller = proxy.certificate(FRONT_PROXY)
        return subprocess.Popen(
            [
                f"{assets}/kube-apiserver",
                f"--etcd-servers=http://127.0.0.1:{etcd}",
                # No controller cleans up deleted namespaces, so Services accumulate.
                "--service-cluster-ip-range=10.96.0.0/16",
                f"--secure-port={secure}",
                f"--tls-cert-file={folder}/certificate",
                f"--tls-private-key-file={folder}/key",
                f"--token-auth-file={folder}/tokens.csv",
                f"--service-account-key-file={folder}/key",
                f"--service-account-signing-key-file={folder}/key",
                "--service-account-issuer=https://kubernetes.default.svc",
                "--authorization-mode=RBAC",
                # These flags configure authentication for the API aggregation layer.
                f"--client-ca-file={self.clients.file}",
                f"--requestheader-client-ca-file={proxy.file}",
                f"--requestheader-allowed-names={FRONT_PROXY}",
                "--requestheader-username-headers=X-Remote-User",
                "--requestheader-group-headers=X-Remote-Group",
                "--requestheader-extra-headers-prefix=X-Remote-Extra-",
                f"--proxy-client-cert-file={caller}",
                f"--proxy-client-key-file={caller}",
                "--disable-admission-plugins=ServiceAccount",
                f"--audit-policy-file={folder}/audit.yaml",
                f"--audit-log-path={folder}/audit.log",
            ],
            stderr=subprocess.DEVNULL,
        )

    def client(self, token: str) -> httpx.Client:
        """Return an HTTP client that authenticates with the token."""
        headers = {"Authorization": f"Bearer {token}"}
        return httpx.Client(base_url=self.url, headers=headers, verify=False, timeout=10)  # noqa: S501 - self-signed certificate

    def kubeconfig_of(self, token: str, name: str, namespace: str = "default") -> Path:
        """Write a kubeconfig file for the token and return its path."""
        authority = base64.b64encode((self.folder / "certificate").read_bytes()).decode()
        document = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "test",
            "clusters": [
                {
                    "name": "test",
                    "cluster": {"server": self.url, "certificate-authority-data": authority},
                }
            ],
            "contexts": [
                {
                    "name": "test",
                    "context": {"cluster": "test", "user": "test", "namespace": namespace},
                }
            ],
            "users": [{"name": "test", "user": {"token": token}}],
        }
        path = self.folder / name
        path.write_text(yaml.safe_dump(document))
        return path

    def install_crd(self) -> None:
        """Create the missing CRDs and wait until they are established."""
        for crd in yaml.safe_load_all((ROOT / "manifests/crd.yaml").read_text()):
            self.create_crd(crd)

    def create_crd(self, crd: dict[str, Any]) -> None:
        """Create a CRD unless it exists, and wait until it is established."""
        response = self.http.post(CRDS, json=crd)
        assert response.status_code in {201, 409}, response.text
        deadline = time.monotonic() + 30
        while not self._established(f"{CRDS}/{crd['metadata']['name']}"):
            assert time.monotonic() < deadline, "the CRD is not established"

    def remove_crd(self) -> None:
        """Delete the CRDs and wait until the deletion completes."""
        for plural in ("eventonights", "eventonightbackups", "eventonightrestores"):
            path = f"{CRDS}/{plural}.eventonight.io"
            self.http.delete(path).raise_for_status()
            deadline = time.monotonic() + 30
            while self.http.get(path).status_code != HTTPStatus.NOT_FOUND:
                assert time.monotonic() < deadline, "the CRD is still there"

    def _established(self, path: str) -> bool:
        conditions = self.http.get(path).json().get("status", {}).get("conditions") or []
        assert all(condition["type"] != "NonStructuralSchema" for condition in conditions), (
            conditions
        )
        return any(
            condition["type"] == "Established" and condition["status"] == "True"
            for condition in conditions
        )

    def writes(self) -> Iterator[dict[str, Any]]:
        """Yield the audit log's write requests, excluding dry runs and the API server's own."""
        *lines, _unfinished = (self.folder / "audit.log").read_text().split("\n")
        for line in lines:
            entry = json.loads(line)
            is_internal = entry["user"]["username"].startswith("system:apiserver")
            if not is_internal and "dryRun=All" not in entry["requestURI"]:
                yield entry

    def _wait_ready(self) -> None:
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            try:
                if self.http.get("/readyz").is_success:
                    return
            except httpx.HTTPError:
                pass
            time.sleep(0.2)
        self.stop()
        raise AssertionError("the API server is not ready")

    def stop(self) -> None:
        """Stop kube-apiserver and etcd and delete their data."""
        self.http.close()
        for process in reversed(self._processes):
            process.terminate()
            process.wait(timeout=20)
        shutil.rmtree(self.folder, ignore_errors=True)
