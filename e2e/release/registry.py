"""A local OCI registry, its signing keys, and test releases derived from the current commit.

Two processes share the storage. The one on loopback accepts pushes. The one on the Docker bridge is
read-only and serves the nodes and the operator.
"""

import contextlib
import json
import os
import signal
import socket
import subprocess
import tarfile
import tempfile
import uuid
from pathlib import Path

from e2e.cluster import Cluster, Object, run, wait_until

ROOT = Path(__file__).parents[2]
KIND_NAME = os.environ.get("KIND_NAME", "eventonight")
STATE = ROOT / ".cache/release" / KIND_NAME
PORT = 5001
LOOPBACK = f"localhost:{PORT}"
TRUSTED_KEY = STATE / "trusted.key"
PUBLIC_KEY = STATE / "trusted.pub"
OTHER_KEY = STATE / "other.key"
SIGNING_CONFIG = STATE / "signing-config.json"
NO_PASSWORD = ("env", "COSIGN_PASSWORD=")

# Python imports `sitecustomize` at startup. Litestar runs inside the middleware that counts
# responses, so the metrics include these errors.
FAULT = """
from litestar import Litestar

serve = Litestar.__call__

async def serve_or_fail(self, scope, receive, send):
    is_route = scope["type"] == "http" and not scope["path"].startswith(("/health", "/metrics"))
    if is_route and {condition}:
        await send(dict(type="http.response.start", status=500, headers=[]))
        await send(dict(type="http.response.body", body=b"broken release"))
    else:
        await serve(self, scope, receive, send)

Litestar.__call__ = serve_or_fail
"""
FAIL_ALL_ROUTES = FAULT.format(condition="True")
# Only the gateway sets this header, so the operator's own requests succeed.
FAIL_REAL_USERS = FAULT.format(condition="b'x-forwarded-server' in dict(scope['headers'])")

# Replaces one method in one service, whose command is `python -m services run <service>`.
PATCH = """
import sys

if sys.orig_argv[-2:] == ["run", "{service}"]:
    from services.contracts.errors import InvalidError
    from services.{module} import {owner}

    {definition}(self, *args, **kwargs):
        {body}

    assert {owner}.{method}
    {owner}.{method} = broken
"""


def _patch(service: str, target: str, body: str, *, is_async: bool = True) -> str:
    module, owner, method = target.rsplit(".", 2)
    definition = "async def broken" if is_async else "def broken"
    return PATCH.format(
        service=service, module=module, owner=owner, method=method, definition=definition, body=body
    )


# Releases that start, become ready and return no 5xx response, but cannot sell a usable ticket.
CANNOT_SELL = {
    "checkout_responds_400": _patch(
        "ticketing",
        "ticketing.checkout.application.checkout.CheckoutUseCases.place",
        "raise InvalidError('items: broken release')",
    ),
    "consumer_crashes": _patch(
        "notifications",
        "kit.messaging.consumer.Consumer.process_next",
        "raise RuntimeError('broken release')",
    ),
    "webhooks_are_ignored": _patch(
        "ticketing",
        "ticketing.payments.application.webhooks.WebhookUseCases.receive",
        "return True",
    ),
    "codes_do_not_verify": _patch(
        "ticketing",
        "ticketing.tickets.storage.keys.TicketKeys.verify",
        "return False",
        is_async=False,
    ),
}


def bridge_ip() -> str:
    """Return this machine's IPv4 address on kind's Docker network."""
    template = "{{.NetworkSettings.Networks.kind.Gateway}}"
    return run(["docker", "inspect", "--format", template, f"{KIND_NAME}-control-plane"]).strip()


def _is_listening(ip: str) -> bool:
    with contextlib.suppress(OSError), socket.create_connection((ip, PORT), timeout=2):
        return True
    return False


def start(ip: str, *, read_only: bool) -> None:
    """Start a registry process that outlives this one, unless it is already running."""
    pid_file = STATE / f"registry-{ip}.pid"
    if _is_listening(ip):
        assert pid_file.exists(), f"another program listens on {ip}:{PORT}"
        return
    storage = {
        "filesystem": {"rootdirectory": str(STATE / "storage")},
        "maintenance": {"readonly": {"enabled": read_only}},
    }
    settings = {"version": "0.1", "storage": storage, "http": {"addr": f"{ip}:{PORT}"}}
    config = pid_file.with_suffix(".json")
    config.write_text(json.dumps(settings))
    with pid_file.with_suffix(".log").open("w") as log:
        process = subprocess.Popen(
            ["docker-registry", "serve", config], stdout=log, stderr=log, start_new_session=True
        )
    pid_file.write_text(str(process.pid))
    wait_until(lambda: _is_listening(ip), seconds=20)


def stop() -> None:
    """Stop the registry processes."""
    for pid_file in STATE.glob("registry-*.pid"):
        pid = int(pid_file.read_text())
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            # After a reboot, the ID may belong to another process.
            if str(pid_file.with_suffix(".json")) in Path(f"/proc/{pid}/cmdline").read_text():
                os.kill(pid, signal.SIGTERM)


def create_keys() -> None:
    for key in (TRUSTED_KEY, OTHER_KEY):
        if not key.exists():
            prefix = f"--output-key-prefix={key.with_suffix('')}"
            run([*NO_PASSWORD, "cosign", "generate-key-pair", prefix])
    run(["cosign", "signing-config", "create", f"--out={SIGNING_CONFIG}"])


def connect_nodes(cluster: Cluster) -> None:
    """Make containerd resolve both names of the registry to the bridge, over plain HTTP."""
    bridge = f"{bridge_ip()}:{PORT}"
    script = f"""
        cd /etc/containerd
        for host in {LOOPBACK} {bridge}; do
            mkdir -p certs.d/$host
            echo '[host."http://{bridge}"]' > certs.d/$host/hosts.toml
        done
        if ! grep -q config_path config.toml; then
            echo '\n[plugins."io.containerd.grpc.v1.cri".registry]' >> config.toml
            echo 'config_path = "/etc/containerd/certs.d"' >> config.toml
            systemctl restart containerd
        fi
        curl --fail --silent --show-error --max-time 10 http://{bridge}/v2/
    """
    for node in cluster.items("nodes"):
        cluster.on_node(node["metadata"]["name"], script)


def read_manifest(prefix: str) -> Object:
    """Return the release manifest of the only version under a prefix."""
    (version,) = run(["crane", "ls", f"{prefix}/release"]).split()
    with tempfile.NamedTemporaryFile() as file:
        run(["crane", "export", f"{prefix}/release:{version}", file.name])
        return dict(json.loads(run(["tar", "-xOf", file.name, "release.json"])))


def _layer(*files: Path) -> str:
    """Pack files into a tar archive next to them, and return its path."""
    path = files[0].with_suffix(".tar")
    with tarfile.open(path, "w") as archive:
        for file in files:
            file.chmod(0o644)
            archive.add(file, file.name)
    return str(path)


class Channel:
    """An initially empty registry prefix, so that a test sees only its own releases.

    Args:
        base: The prefix of the release from which new releases are derived.
        directory: A directory for temporary files.
    """

    def __init__(self, base: str, directory: Path) -> None:
        self.name = f"updates-{uuid.uuid4().hex[:8]}"
        self._base = base
        self._directory = directory

    def publish(self, version: str, *, code: str = "", key: Path | None = TRUSTED_KEY) -> str:
        """Publish the base image with one more layer, and return the new image's digest.

        Args:
            version: The version of the release.
            code: Python code that every process of the image runs at startup.
            key: The key that signs the release manifest, or None for an unsigned release.
        """
        prefix = f"{LOOPBACK}/{self.name}"
        manifest = read_manifest(self._base)
        module = self._directory / "sitecustomize.py"
        module.write_text(f"# {self.name} {version}\n{code}")
        base_image = f"{self._base}/eventonight@{manifest['image']}"
        image = f"{prefix}/eventonight:{version}"
        changes = ["--append", _layer(module), "--env", "PYTHONPATH=/"]
        run(["crane", "mutate", base_image, *changes, "--tag", image])
        digest = run(["crane", "digest", image]).strip()

        document = self._directory / "release.json"
        document.write_text(json.dumps(manifest | {"version": version, "image": digest}))
        files = [document]
        if key is not None:
            bundle = self._directory / "release.json.sigstore.json"
            options = [f"--key={key}", f"--signing-config={SIGNING_CONFIG}", f"--bundle={bundle}"]
            run([*NO_PASSWORD, "cosign", "sign-blob", "--yes", *options, str(document)])
            files.append(bundle)
        tag = f"{prefix}/release:{version}"
        run(["crane", "append", "--oci-empty-base", "-f", _layer(*files), "-t", tag])
        return digest
