"""SeaweedFS, which keeps pictures behind the protocol of S3."""

import json
from pathlib import Path

from local import fetch
from local.parts import probes
from local.parts.atomic_write import write_atomically
from local.parts.managed_process import LOOPBACK, ManagedProcess
from local.parts.stack_paths import StackPaths


def s3(site: StackPaths) -> ManagedProcess:
    """SeaweedFS with one volume server and an S3 door that asks for keys."""
    keys = site.secret("object-store")
    config = site.state / "s3.json"
    port = site.ports["s3"]

    def prepare() -> None:
        site.folder("s3")
        identity = {
            "name": "media",
            "credentials": [{"accessKey": keys["accessKey"], "secretKey": keys["secretKey"]}],
            "actions": ["Admin", "Read", "Write", "List", "Tagging"],
        }
        write_atomically(config, json.dumps({"identities": [identity]}))

    return ManagedProcess(
        name="s3",
        command=(
            str(fetch.program("weed")),
            "-logtostderr=true",
            "server",
            "-s3",
            "-master.telemetry=false",
            *(f"-{key}={value}" for key, value in _s3_options(site, config).items()),
        ),
        environment={"GOMEMLIMIT": "300MiB"},
        ready=probes.http(f"http://{LOOPBACK}:{port}/healthz"),
        prepare=prepare,
        stop_timeout=20.0,
        port=port,
        home=site.state,
    )


def _s3_options(site: StackPaths, config: Path) -> dict[str, str | int]:
    ports = site.ports
    return {
        "dir": str(site.state / "s3"),
        "ip": LOOPBACK,
        "ip.bind": LOOPBACK,
        "master.port": ports["s3_master"],
        "master.port.grpc": ports["s3_master_grpc"],
        "master.volumeSizeLimitMB": 256,
        "volume.port": ports["s3_volume"],
        "volume.port.grpc": ports["s3_volume_grpc"],
        "volume.max": 40,
        "volume.preStopSeconds": 0,
        # It asks for no keys, and lets pages of any origin read. S3 talks to it by gRPC.
        "filer.disableHttp": "true",
        "filer.port": ports["s3_filer"],
        "filer.port.grpc": ports["s3_filer_grpc"],
        "s3.port": ports["s3"],
        "s3.port.grpc": ports["s3_grpc"],
        "s3.port.iceberg": 0,
        "s3.port.lance": 0,
        "s3.config": str(config),
    }
