"""MongoDB, Redis, and Keycloak's PostgreSQL."""

import os
import shutil
import subprocess
import tempfile
from collections.abc import Mapping
from itertools import chain
from pathlib import Path

from local import fetch
from local.parts import probes
from local.parts.atomic_write import write_atomically
from local.parts.managed_process import LOOPBACK, ManagedProcess, words
from local.parts.stack_paths import PRIVATE, StackPaths

# What a killed process was changing in a transaction stays locked until the server gives that
# transaction up: after a minute by default, here after seconds, since ours take milliseconds.
TRANSACTION_SECONDS = 6


def mongod(site: StackPaths) -> ManagedProcess:
    """A one-member replica set with authentication; initiated by provisioning."""
    keyfile = site.state / "mongod.key"
    port = site.ports["mongod"]

    def prepare() -> None:
        site.folder("mongod")
        write_atomically(keyfile, site.secret("mongodb-keyfile")["key"])

    return ManagedProcess(
        name="mongod",
        command=(str(fetch.program("mongod")), *_mongod_arguments(site, keyfile)),
        ready=probes.mongodb(port),
        prepare=prepare,
        port=port,
    )


def _mongod_arguments(site: StackPaths, keyfile: Path) -> tuple[str, ...]:
    options = {
        "--dbpath": str(site.state / "mongod"),
        "--port": str(site.ports["mongod"]),
        "--bind_ip": LOOPBACK,
        "--replSet": "rs0",
        "--keyFile": str(keyfile),
        "--wiredTigerCacheSizeGB": "0.25",
        "--oplogSize": "200",
    }
    parameters = {
        "diagnosticDataCollectionEnabled": "false",
        "transactionLifetimeLimitSeconds": str(TRANSACTION_SECONDS),
    }
    settings = [("--setParameter", f"{name}={value}") for name, value in parameters.items()]
    return ("--auth", "--nounixsocket", *words(options), *chain(*settings))


def redis(site: StackPaths) -> ManagedProcess:
    """Redis, append-only, on loopback; its password is in a file, as all may read arguments."""
    port = site.ports["redis"]
    password = site.secret("redis")["password"]
    configuration = site.state / "redis" / "redis.conf"

    def prepare() -> None:
        site.folder("redis")
        write_atomically(configuration, f"requirepass {password}\n")

    options = words(
        {
            "--port": str(port),
            "--bind": LOOPBACK,
            "--dir": str(site.state / "redis"),
            "--appendonly": "yes",
            "--daemonize": "no",
        }
    )
    return ManagedProcess(
        name="redis",
        command=(shutil.which("redis-server") or "redis-server", str(configuration), *options),
        ready=probes.tcp(port, say=f"AUTH {password}\r\nPING\r\n".encode(), hear=b"PONG"),
        prepare=prepare,
        port=port,
    )


def postgres(site: StackPaths) -> ManagedProcess:
    """Keycloak's database; it refuses to run as root, so it may live outside the state folder."""
    programs = fetch.postgres_bin() or Path("/usr/bin")
    user = "postgres" if os.geteuid() == 0 else None
    folder = site.postgres_folder
    port = site.ports["postgres"]

    def prepare() -> None:
        if (folder / "PG_VERSION").exists():
            return
        # Made beside its place: initdb writes that file first, also where it is cut off.
        unfinished = folder.with_suffix(".new")
        shutil.rmtree(unfinished, ignore_errors=True)
        unfinished.mkdir(mode=PRIVATE, parents=True)
        if user:
            shutil.chown(unfinished, user, user)
        _initdb(programs, unfinished, user, site.secret("postgres-keycloak"))
        unfinished.replace(folder)

    options = {
        "-D": str(folder),
        "-p": str(port),
        "-h": LOOPBACK,
        "-k": "",
        "-c": "shared_buffers=64MB",
    }
    return ManagedProcess(
        name="postgres",
        command=(str(programs / "postgres"), *words(options)),
        ready=probes.command(programs / "pg_isready", "-q", "-h", LOOPBACK, "-p", str(port)),
        prepare=prepare,
        user=user,
        port=port,
        home=Path("/"),
    )


def _initdb(programs: Path, folder: Path, user: str | None, owner: Mapping[str, str]) -> None:
    words = [programs / "initdb", "-D", folder, "-U", owner["username"], "-E", "UTF8"]
    words += ["--auth=scram-sha-256", "--locale=C.UTF-8"]
    with tempfile.NamedTemporaryFile("w", dir=folder.parent) as password:
        password.write(owner["password"])
        password.flush()
        if user:
            shutil.chown(password.name, user, user)
        done = subprocess.run(
            [*map(str, words), f"--pwfile={password.name}"],
            user=user,
            group=user,
            extra_groups=[] if user else None,
            capture_output=True,
            text=True,
            cwd="/",
            timeout=120,
            check=False,
        )
    if done.returncode != 0:
        raise probes.NotReadyError(f"initdb failed: {done.stderr.strip()}")
