"""SeaweedFS, the S3-compatible store for uploaded images."""

import json
from pathlib import Path

from local import fetch
from local.components import probes
from local.components.managed_process import LOOPBACK, ManagedProcess
from local.state.atomic_write import write_atomically
from local.state.stack_paths import StackPaths


def s3(paths: StackPaths) -> ManagedProcess:
    """Define SeaweedFS with one volume server and an authenticated S3 endpoint."""
    keys = paths.secret("object-store")
    config = paths.state / "s3.json"
    port = paths.ports["s3"]

    def prepare() -> None:
        paths.folder("s3")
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
            *(f"-{key}={value}" for key, value in _s3_options(paths, config).items()),
        ),
        environment={"GOMEMLIMIT": "300MiB"},
        ready=probes.http(f"http://{LOOPBACK}:{port}/healthz"),
        prepare=prepare,
        stop_timeout=20.0,
        port=port,
        cwd=paths.state,
    )


def _s3_options(paths: StackPaths, config: Path) -> dict[str, str | int]:
    ports = paths.ports
    return {
        "dir": str(paths.state / "s3"),
        "ip": LOOPBACK,
        "ip.bind": LOOPBACK,
        "master.port": ports["s3_master"],
        "master.port.grpc": ports["s3_master_grpc"],
        "master.volumeSizeLimitMB": 256,
        "volume.port": ports["s3_volume"],
        "volume.port.grpc": ports["s3_volume_grpc"],
        "volume.max": 40,
        "volume.preStopSeconds": 0,
        # The filer's HTTP API has no authentication and allows any origin. S3 uses gRPC instead.
        "filer.disableHttp": "true",
        "filer.port": ports["s3_filer"],
        "filer.port.grpc": ports["s3_filer_grpc"],
        "s3.port": ports["s3"],
        "s3.port.grpc": ports["s3_grpc"],
        "s3.port.iceberg": 0,
        "s3.port.lance": 0,
        "s3.config": str(config),
    }
