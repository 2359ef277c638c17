"""Finds the installation in this cluster that still owns the repository of a restore."""

from contextlib import suppress

import msgspec

from eventonight_operator.kube.client import Document, Kube
from eventonight_operator.kube.installation_lister import list_resources
from eventonight_operator.spec import EvenToNight
from eventonight_operator.spec.backup import Backup
from eventonight_operator.spec.backup_resources import RestoreStatus


async def rejection(kube: Kube, resource: EvenToNight, state: RestoreStatus) -> str:
    """Return why a restore would harm the original installation, or an empty string.

    The restore Job sees only whether the original's agent writes. This check also protects an
    original whose agent is down.
    """
    restore = resource.spec.restore
    if restore is None or restore.repository.s3 is None or state.drill:
        return ""
    location = restore.repository.s3.location
    if state.orphaned_payments == "List" and _location(resource.spec.backup) != location:
        return ""
    documents, _ = await list_resources(kube)
    for document in documents:
        metadata = document["metadata"]
        if metadata["uid"] != resource.metadata.uid and _owned_location(document) == location:
            return (
                f"repository: {metadata['namespace']}/{metadata['name']} still backs up to it. "
                "To replace that installation, uninstall it. For a copy, set orphanedPayments to "
                "List and back up to another repository."
            )
    return ""


def _owned_location(document: Document) -> str:
    status = (document.get("status") or {}).get("backup") or {}
    is_owner = status.get("windows") and status.get("state") != "Conflict"
    if is_owner and "deletionTimestamp" not in document["metadata"]:
        with suppress(msgspec.ValidationError):
            return _location(msgspec.convert(document["spec"].get("backup"), Backup))
    return ""


def _location(backup: Backup | None) -> str:
    return backup.repository.s3.location if backup and backup.repository.s3 else ""
