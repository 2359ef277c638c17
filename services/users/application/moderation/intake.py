"""Takes snapshots of content, and files reports in their cases."""

import hashlib
import re
from dataclasses import dataclass

from msgspec.structs import replace

from services.contracts import pictures
from services.contracts.errors import NotFoundError
from services.contracts.moderation import Snapshot, TargetType, is_artist_id
from services.kit.pictures import Picture
from services.kit.storage.ports import Restrictions, Transaction
from services.users.application.moderation.case_writer import CaseWriter
from services.users.application.moderation.models import Case, Report, Target
from services.users.application.moderation.ports import (
    Cases,
    ContentSources,
    DeletedAccounts,
    Reports,
)
from services.users.application.ports import Users
from services.users.application.profiles import find_by_id_or_handle

# Fits all versions of an edited chat message, with their quotation marks.
MAX_SNAPSHOT_TEXT = 250_000
NO_TARGET = "targetId: no such content"
# The ID becomes part of a URL that is requested with a service token, so it has no dot or slash.
_TARGET_ID = re.compile(r"[\w@:-]{1,255}")


@dataclass(frozen=True, kw_only=True)
class Snapshots:
    """Reads the current content of targets."""

    users: Users
    sources: ContentSources
    restrictions: Restrictions

    async def take(self, target: Target, reporter_id: str | None) -> Snapshot:
        """Return a target's content, even if it is hidden.

        Raises:
            NotFoundError: the target does not exist, or is a message between other users.
            UnavailableError: the service that owns the target is unreachable.
        """
        if not _TARGET_ID.fullmatch(target.id):
            raise NotFoundError(NO_TARGET)
        if target.type is TargetType.PROFILE:
            snapshot = await self._profile(target.id)
        else:
            snapshot = await self.sources.snapshot(target, reporter_id)
        if snapshot is None:
            raise NotFoundError(NO_TARGET)
        return replace(snapshot, text=snapshot.text[:MAX_SNAPSHOT_TEXT])

    async def take_visible(self, target: Target, reporter_id: str | None) -> Snapshot:
        """Return a target's content as `take` does, but treat hidden content as missing."""
        snapshot = await self.take(target, reporter_id)
        if await self._is_hidden(target.type, snapshot):
            raise NotFoundError(NO_TARGET)
        return snapshot

    async def _is_hidden(self, target_type: TargetType, snapshot: Snapshot) -> bool:
        active = self.restrictions.active
        if target_type is TargetType.MESSAGE:
            return snapshot.target_id in active.hidden_messages
        # Other organizers list an artist too, so its page stays public while its creator is hidden.
        if snapshot.owner_id in active.hidden_users and not is_artist_id(snapshot.target_id):
            return True
        if target_type is TargetType.REVIEW:
            event_id = snapshot.target_id.partition(":")[0]
            event = await self.sources.snapshot(Target(TargetType.EVENT, event_id), None)
            is_event_hidden = active.hides_event(event_id, event.owner_id if event else None)
            return is_event_hidden or snapshot.target_id in active.hidden_reviews
        return snapshot.target_id in active.hidden_events

    async def _profile(self, reference: str) -> Snapshot | None:
        user = await find_by_id_or_handle(self.users, reference)
        if user is None:
            return None
        profile = user.profile
        avatar_path = pictures.PATH.search(profile.avatar or "")
        lines = [user.account.username, profile.bio, *(profile.contacts or ())]
        return Snapshot(
            target_id=user.id,
            owner_id=user.id,
            title=profile.name,
            text="\n".join(filter(None, lines)),
            picture_key=avatar_path[0].removeprefix("/") if avatar_path else None,
        )


@dataclass(frozen=True, kw_only=True)
class Intake:
    """Stores reports, and opens or reopens their cases."""

    cases: Cases
    reports: Reports
    deleted_accounts: DeletedAccounts
    sources: ContentSources
    writer: CaseWriter
    transaction: Transaction

    async def file(self, report: Report) -> Case:
        """Store a report with a copy of its picture, unless its ID exists. Return the case."""
        picture_key = report.snapshot.picture_key
        picture = await self.sources.picture(picture_key) if picture_key else None
        if picture is not None:
            # The reports of one case share a picture as long as it is unchanged.
            digest = hashlib.sha256(picture.content).hexdigest()
            report = replace(report, picture_id=f"{report.target.case_id}:{digest}")
        return await self.transaction(lambda: self._store(report, picture))

    async def _new_case(self, report: Report) -> Case:
        """Return an empty case. If its owner was just deleted, it follows the email address."""
        deleted = await self.deleted_accounts.get(report.snapshot.owner_id)
        return Case(
            id=report.target.case_id,
            target=report.target,
            owner_id=report.snapshot.owner_id,
            created_at=report.created_at,
            updated_at=report.created_at,
            address_digests=(deleted.address_digest,) if deleted else (),
            successor_ids=deleted.successor_ids if deleted else (),
        )

    async def _store(self, report: Report, picture: Picture | None) -> Case:
        before = await self.cases.get(report.target.case_id) or await self._new_case(report)
        if await self.reports.get(report.id):
            return before
        case = before.reported(report.snapshot.title, report.ground, report.created_at)
        await self.writer.save(before, case)
        await self.reports.add(replace(report, case_version=case.version), picture)
        if report.ground is None:
            await self.writer.audit(case, "case.open", actor_id=report.reporter.user_id)
        else:
            # The entry omits the reporter, because the affected user may be an administrator.
            await self.writer.audit(case, "report.create", reason=report.ground)
            await self.writer.notify_administrators("report", case)
        if report.needs_outcome_email:
            await self.writer.notify_reporter("receipt", report)
        return case
