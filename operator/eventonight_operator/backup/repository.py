"""Stores directories as snapshots in an encrypted restic repository."""

import base64
import re
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TypeVar

import msgspec
from msgspec.structs import replace

from eventonight_operator.backup import files, programs
from eventonight_operator.backup.catalogue import NO_EXCLUSIONS, Catalogue, Exclusions, Snapshot
from eventonight_operator.backup.errors import BackupError, RejectedError
from eventonight_operator.backup.programs import ProgramError
from eventonight_operator.runtime.settings import product_version

# A tag holds the metadata, so that a snapshot and its metadata are written atomically.
METADATA_TAG = "eventonight.v1="
# Earlier releases ignore the snapshots that have only this tag.
EXCLUSIONS_TAG = "eventonight.exclusions.v1="
# Exit statuses of restic.
NO_REPOSITORY = 10
LOCKED = 11
WRONG_PASSWORD = 12
METADATA_SECONDS = 180
CHECK_SECONDS = 1_800
MAX_FORGOTTEN = 5_000
# restic tries a password on at most this many keys.
MAX_KEYS = 20
# `restic repair snapshots` has no JSON output. It prints one paragraph for each snapshot.
_DAMAGED_SNAPSHOT = re.compile(
    r"^snapshot (\w+) .*\n(?:.+\n)*?would (?:save|delete) ", re.MULTILINE
)
T = TypeVar("T")


class MissingRepositoryError(RejectedError):
    """No repository exists at the configured location."""


class WrongPasswordError(RejectedError):
    """The password opens none of the repository's keys."""


class DamagedError(BackupError):
    """Files of the repository are missing or corrupt."""


class _ResticKey(msgspec.Struct):
    id: str
    current: bool


class _ResticSnapshot(msgspec.Struct):
    id: str
    tags: tuple[str, ...] = ()


class Repository:
    """A restic repository. Reads take no lock, so they work with read-only credentials.

    Args:
        environ: Provides the ``RESTIC_`` and ``AWS_`` variables, and ``PREVIOUS_PASSWORD`` while
            the password is being replaced.
        scratch: Existing directory for restic's cache and temporary files.
    """

    def __init__(self, environ: Mapping[str, str], scratch: Path) -> None:
        self._environment = {
            name: value
            for name, value in environ.items()
            if value and name.startswith(("RESTIC_", "AWS_"))
        }
        self._environment |= {
            "RESTIC_CACHE_DIR": str(scratch / "cache"),
            "TMPDIR": str(scratch),
            # By default, restic allocates buffers for every CPU of the node.
            "GOMAXPROCS": "2",
        }
        self._scratch = scratch
        self._password = environ["RESTIC_PASSWORD"]
        self._previous_password = environ.get("PREVIOUS_PASSWORD") or self._password
        self._has_damaged_snapshots = False
        location = environ["RESTIC_REPOSITORY"]
        if ":" not in location:  # Uploads run in another working directory.
            self._environment["RESTIC_REPOSITORY"] = str(Path(location).absolute())

    async def create(self) -> None:
        """Initialize a new repository."""
        self._environment["RESTIC_PASSWORD"] = self._password
        await self._run("init", timeout_seconds=METADATA_SECONDS)

    async def catalogue(self) -> Catalogue:
        """List the snapshots, except those that other programs wrote.

        Raises:
            RejectedError: The repository does not exist, or the password is wrong.
        """
        listing = await self._list_snapshots()
        snapshots = _decode_tags(listing, METADATA_TAG, Snapshot)
        records = _decode_tags(listing, EXCLUSIONS_TAG, Exclusions).values()
        catalogue = Catalogue(
            (replace(snapshot, id=snapshot_id) for snapshot_id, snapshot in snapshots.items()),
            max(records, key=lambda record: record.sequence, default=NO_EXCLUSIONS),
        )
        self._has_damaged_snapshots = bool(catalogue.damaged)
        return catalogue

    async def upload(self, directory: Path, snapshot: Snapshot) -> Snapshot:
        """Store the contents of a directory, and return the snapshot with its ID."""
        snapshot = replace(snapshot, version=product_version())
        tags = f"{snapshot.kind},{_encode_tag(METADATA_TAG, snapshot)}"
        snapshot_id = await self._upload(directory, tags, force=self._has_damaged_snapshots)
        return replace(snapshot, id=snapshot_id)

    async def exclude(self, exclusions: Exclusions) -> None:
        """Replace the record of excluded snapshots with a changed copy of it."""
        old = _decode_tags(await self._list_snapshots(), EXCLUSIONS_TAG, Exclusions)
        tag = _encode_tag(EXCLUSIONS_TAG, replace(exclusions, sequence=exclusions.sequence + 1))
        with files.temporary(self._scratch / "exclusions") as directory:
            (directory / "exclusions").touch()  # restic rejects an empty snapshot.
            await self._upload(directory, tag, force=True)
        if old:
            await self._run("forget", *old)

    async def download(self, snapshot: Snapshot, directory: Path, *, only: str = "") -> None:
        """Extract a snapshot, or `only` one of its top-level entries, into a directory."""
        await self._run(
            "restore",
            snapshot.id,
            "--no-lock",
            # An unprivileged pod cannot set the SELinux labels of another pod.
            "--exclude-xattr=*",
            f"--target={directory}",
            *([f"--include=/{only}"] if only else []),
        )

    async def forget(self, snapshots: Sequence[Snapshot], *, prune: bool) -> None:
        """Delete snapshots. `prune` also deletes unreferenced data, and delays uploads."""
        await self.unlock()
        options = ("--prune", "--max-unused=0", "--max-repack-size=2G") if prune else ()
        ids = [snapshot.id for snapshot in snapshots[:MAX_FORGOTTEN]]
        await self._run("forget", *options, *ids)

    async def check(self) -> None:
        """Verify the structure without reading file contents. A lock would block all uploads.

        Raises:
            DamagedError: The check ran and found errors.
        """
        try:
            await self._run("check", "--no-lock", timeout_seconds=CHECK_SECONDS)
        except ProgramError as error:
            if "repository contains errors" in str(error):
                raise DamagedError(str(error)) from error
            raise

    async def data_files(self) -> set[bytes]:
        """Return the names of the pack and index files, without reading them."""
        names: set[bytes] = set()
        for kind in ("packs", "index"):
            output = await self._run("list", kind, "--no-lock", timeout_seconds=METADATA_SECONDS)
            names.update(output.split())
        return names

    async def repair_index(self) -> frozenset[str]:
        """Rebuild the index from the packs, and return the IDs of incomplete snapshots.

        Until then, restic does not upload data again that the index lists in a missing pack.
        No snapshot or pack is changed.
        """
        await self._run("repair", "index", timeout_seconds=CHECK_SECONDS)
        dry_run = ("repair", "snapshots", "--dry-run", "--no-lock", "--quiet=false")
        output = await self._run(*dry_run, timeout_seconds=CHECK_SECONDS)
        short_ids = tuple(_DAMAGED_SNAPSHOT.findall(output.decode(errors="replace")))
        listing = await self._list_snapshots()
        return frozenset(snapshot.id for snapshot in listing if snapshot.id.startswith(short_ids))

    @property
    def is_replacing_password(self) -> bool:
        """Whether the previous password may still open the repository."""
        return self._previous_password != self._password

    async def replace_password(self) -> None:
        """Add a key for the password, then remove the keys of the previous password.

        At least one of the two passwords works at every moment, so the call can be interrupted.
        """
        if await self._key_of(self._password) is None:
            with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir=self._scratch) as file:
                file.write(self._password)
                file.flush()
                option = f"--new-password-file={file.name}"
                await self._run(
                    "key",
                    "add",
                    option,
                    password=self._previous_password,
                    timeout_seconds=METADATA_SECONDS,
                )
        self._environment["RESTIC_PASSWORD"] = self._password
        for _ in range(MAX_KEYS):
            key = await self._key_of(self._previous_password)
            if key is None:
                self._previous_password = self._password
                return
            await self._run("key", "remove", key, timeout_seconds=METADATA_SECONDS)
        raise BackupError("repository: the previous password still has a key")

    async def unlock(self, *, remove_all: bool = False) -> None:
        """Remove the locks that restic considers stale, or all locks."""
        options = ("--remove-all",) if remove_all else ()
        await self._run("unlock", *options, timeout_seconds=METADATA_SECONDS)

    async def _list_snapshots(self) -> list[_ResticSnapshot]:
        """List the snapshots with either password, and use that password from now on."""
        command = ("snapshots", "--json", "--no-lock")
        try:
            output = await self._run(*command, timeout_seconds=METADATA_SECONDS)
        except WrongPasswordError:
            others = {self._password, self._previous_password}
            others.discard(self._environment["RESTIC_PASSWORD"])
            if not others:
                raise
            self._environment["RESTIC_PASSWORD"] = others.pop()
            output = await self._run(*command, timeout_seconds=METADATA_SECONDS)
        return msgspec.json.decode(output, type=list[_ResticSnapshot])

    async def _key_of(self, password: str) -> str | None:
        """Return the ID of a key that the password opens."""
        command = ("key", "list", "--json", "--no-lock")
        try:
            output = await self._run(*command, password=password, timeout_seconds=METADATA_SECONDS)
        except WrongPasswordError:
            return None
        keys = msgspec.json.decode(output, type=list[_ResticKey])
        return next(key.id for key in keys if key.current)

    async def _upload(self, directory: Path, tags: str, *, force: bool) -> str:
        """Return the new snapshot's ID. `force` ignores the parent, which may be damaged."""
        options = ("--json", "--host=eventonight", f"--tag={tags}", f"--force={force}")
        output = await self._run("backup", *options, ".", cwd=directory)
        return str(msgspec.json.decode(output.splitlines()[-1])["snapshot_id"])

    async def _run(
        self,
        *arguments: str,
        password: str = "",
        cwd: Path | None = None,
        timeout_seconds: float = programs.TRANSFER_SECONDS,
    ) -> bytes:
        environment = self._environment | ({"RESTIC_PASSWORD": password} if password else {})
        try:
            return await programs.run(
                "restic",
                "--quiet",
                "--retry-lock=2m",
                *arguments,
                environment=environment,
                cwd=cwd,
                timeout_seconds=timeout_seconds,
            )
        except ProgramError as error:
            if error.status == NO_REPOSITORY:
                raise MissingRepositoryError("repository: does not exist") from error
            if error.status == WRONG_PASSWORD:
                raise WrongPasswordError(
                    "repository: the password is wrong. To replace it, put the old password "
                    "in the Secret's key previousPassword."
                ) from error
            if error.status == LOCKED:  # If the lock is stale, the caller's retry will succeed.
                await self.unlock()
            raise


def _encode_tag(prefix: str, metadata: Snapshot | Exclusions) -> str:
    return prefix + base64.urlsafe_b64encode(msgspec.json.encode(metadata)).decode()


def _decode_tags(
    listing: list[_ResticSnapshot], prefix: str, metadata_type: type[T]
) -> dict[str, T]:
    """Return the metadata in the tags with a prefix, by snapshot ID."""
    return {
        snapshot.id: msgspec.json.decode(
            base64.urlsafe_b64decode(tag.removeprefix(prefix)), type=metadata_type
        )
        for snapshot in listing
        for tag in snapshot.tags
        if tag.startswith(prefix)
    }
