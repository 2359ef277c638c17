"""Decides which installation may write to a repository (ADR 108).

A timeline ID is a generation number followed by a unique suffix. A restore stores its new timeline
in the recovery marker, together with the timeline that it replaces and where that timeline ended.
"""

import math
import uuid
from dataclasses import dataclass

from msgspec.structs import replace

from eventonight_operator.backup.catalogue import Catalogue, Exclusions, Snapshot
from eventonight_operator.backup.errors import BackupError, ConflictError, RejectedError
from eventonight_operator.backup.oplog import RECOVERY
from eventonight_operator.backup.stores import Stores

MARKER = {"_id": "restore"}
# A pass can take longer than a short interval.
MIN_SILENCE_SECONDS = 45
FOREIGN = (
    "repository: contains the backups of another installation. "
    "Restore from it, or back up to an empty location."
)
CONTESTED = (
    "repository: another installation writes to it. If this installation is a copy, back up to "
    "an empty location. If it is the live site, run `kubectl etn backup reclaim`."
)


def successor(timeline: str) -> str:
    """Return a new timeline ID that sorts after the given one."""
    return f"{_generation(timeline) + 1:06}-{uuid.uuid4().hex}"


def remaining_silence(newest_oplog: Snapshot, now: float) -> float:
    """Return the seconds until the snapshot's agent counts as stopped, unless it writes again."""
    if not newest_oplog.interval:
        return 0
    age = max(now - newest_oplog.end, 0)
    return max(2 * newest_oplog.interval, MIN_SILENCE_SECONDS) - age


@dataclass(frozen=True)
class Lineage:
    """An installation's timeline, and the timeline that it was restored from, if any.

    Args:
        timeline: The timeline that the installation writes.
        previous: The newest timeline of the repository at the time of the restore.
        previous_end: The Unix time at which the previous timeline ended then.
    """

    timeline: str
    previous: str = ""
    previous_end: float = math.inf

    def check_writable(self, catalogue: Catalogue, now: float) -> None:
        """Raise unless the installation owns the repository or may take it over.

        Raises:
            ConflictError: Another installation owns the repository.
            BackupError: It is too early to know whether the previous installation has stopped.
        """
        newest = catalogue.timeline
        if self.timeline in catalogue.exclusions.timelines:
            raise ConflictError(CONTESTED)
        if newest in ("", self.timeline):
            return
        if catalogue.exclusions.owner == self.timeline and newest < self.timeline:
            return
        if newest != self.previous:
            raise ConflictError(CONTESTED if self._is_related(catalogue) else FOREIGN)
        oplog = catalogue.newest("oplog", newest)
        if oplog is not None and oplog.end > self.previous_end:
            raise ConflictError(CONTESTED)
        if oplog is not None and remaining_silence(oplog, now) > 0:
            raise BackupError("repository: checking that the previous installation has stopped")

    def reclaimed(self, catalogue: Catalogue) -> Exclusions:
        """Return the exclusions that make this installation the owner.

        Raises:
            ConflictError: The installation neither wrote to the repository nor came from it.
        """
        if not self._is_related(catalogue):
            raise ConflictError(FOREIGN)
        rivals = {
            snapshot.timeline
            for snapshot in catalogue.stored
            if _generation(snapshot.timeline) >= _generation(self.timeline)
        }
        timelines = (catalogue.exclusions.timelines | rivals) - {self.timeline}
        return replace(catalogue.exclusions, owner=self.timeline, timelines=timelines)

    def _is_related(self, catalogue: Catalogue) -> bool:
        own = (self.timeline, self.previous)
        return any(snapshot.timeline in own for snapshot in catalogue.stored)


async def read_lineage(stores: Stores) -> Lineage:
    """Return the lineage of the installation that the stores belong to.

    Raises:
        RejectedError: The installation is fenced.
    """
    marker = await stores.users[RECOVERY].find_one(MARKER)
    if marker is None:
        identity = await stores.replica_set_of(stores.users_database).identity()
        return Lineage(f"000001-{identity}-{stores.users_database}")
    if marker["state"] != "recovered" or marker["drill"]:
        raise RejectedError("installation: a drill or an unfinished restore cannot be backed up")
    # The restores of release 0.2.0 did not record the end.
    previous_end = marker.get("previousEnd", math.inf)
    return Lineage(marker["timeline"], marker["previousTimeline"], previous_end)


def _generation(timeline: str) -> int:
    return int(timeline.partition("-")[0])
