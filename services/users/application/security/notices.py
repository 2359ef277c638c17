"""Emails the people who answer for an account about sensitive changes, and takes objections."""

import hmac
from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import Final

from services.contracts.branding import first_language
from services.contracts.errors import ConflictError, NotFoundError
from services.contracts.messages import (
    DELETED_USER_ID,
    ActionAudited,
    NoticeCreated,
    SecurityNoticeObjected,
    SecurityNoticeRequested,
)
from services.contracts.moderation import NoticeEmail
from services.contracts.personal_data import ExportLine, Item, Section
from services.contracts.phishing import without_links
from services.contracts.roles import ORGANIZATION
from services.contracts.security import NoticeKind
from services.contracts.teams import TeamRole
from services.contracts.translations import Catalog
from services.kit import audit
from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, instant_text, parse_instant, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Transaction
from services.users.application.mail_recipients import Contacts
from services.users.application.moderation.digests import Digests
from services.users.application.moderation.statements import contact_paragraphs, time_text
from services.users.application.ports import Accounts, EmailChangeStore, NoticeStore, Teams, Users
from services.users.application.security.models import SecurityNotice
from services.users.domain import User

TEXTS: Final = Catalog(Path(__file__).with_name("languages"))
# The ID of an email is `security:<notice ID>:<recipient's user ID>`. A copy to an earlier
# address of the recipient also has `:<ID of the change of address>`.
EMAIL_PREFIX: Final = "security"
DELETED_ADDRESS_RETENTION: Final = timedelta(days=1)
NO_NOTICE: Final = "no such notice"
# The target of these notices is a team member, who is also a recipient.
ABOUT_MEMBER: Final = (NoticeKind.TEAM_ROLE_GRANTED, NoticeKind.OWNER_REMOVED)
# These notices have their own advice, and link to the workspace instead of the security settings.
REVIEW_PAGES: Final[Mapping[str, str]] = {
    NoticeKind.CO_HOST_INVITED: "/organizer/audit-log",
    NoticeKind.DATA_EXPORTED: "/organizer/audit-log",
    NoticeKind.MEMBER_LEFT: "/organizer/team",
    NoticeKind.WEBHOOK_ADDED: "/organizer/integrations/webhooks",
    NoticeKind.WEBHOOK_PAUSED: "/organizer/integrations/webhooks",
}

NOTICES = Counter(
    "eventonight_security_notices_total",
    "Security notices about sensitive changes to accounts: created, objected.",
    ["outcome"],
)


@dataclass(frozen=True)
class NoticeText:
    """A notice with its description in the recipient's language."""

    notice: SecurityNotice
    subject: str
    body: str
    accepts_objection: bool


@dataclass(frozen=True, kw_only=True)
class SecurityNotices:
    """Stores security notices, composes their emails and publishes objections."""

    store: NoticeStore
    email_changes: EmailChangeStore
    users: Users
    teams: Teams
    accounts: Accounts
    contacts: Contacts
    digests: Digests
    outbox: Outbox
    transaction: Transaction
    contact_email: str
    clock: Clock = utc_now

    async def receive(self, request: SecurityNoticeRequested, message_id: str) -> None:
        """Create the notice that a message requests. Idempotent."""
        await self.transaction(lambda: self.create(request, message_id))

    async def exists(self, notice_id: str) -> bool:
        """Return whether a notice has been created."""
        return await self.store.get(notice_id) is not None

    async def create(
        self, request: SecurityNoticeRequested, notice_id: str, *, email: str | None = None
    ) -> None:
        """Store a notice and request its emails, in the current transaction. Idempotent."""
        if await self.users.get(request.account_id) is None:
            return
        members = await self.teams.members(request.account_id)
        owner_ids = [member.user_id for member in members if member.access.role == TeamRole.OWNER]
        actor_id = request.actor_id or request.account_id
        recipient_ids = [request.account_id, *owner_ids, actor_id]
        if request.kind in ABOUT_MEMBER and request.target_id:
            if await self.users.get(request.target_id) is None:
                return
            recipient_ids.append(request.target_id)
        deadline = request.objection_deadline
        notice = SecurityNotice(
            id=notice_id,
            kind=request.kind,
            account_id=request.account_id,
            recipient_ids=tuple(dict.fromkeys(recipient_ids)),
            created_at=self.clock(),
            actor_id=request.actor_id,
            target_id=request.target_id,
            target_label=request.target_label,
            email=email,
            objection_deadline=parse_instant(deadline) if deadline else None,
        )
        if not await self.store.insert(notice):
            return
        for user_id in notice.recipient_ids:
            for email_id in await self._email_ids(notice, user_id):
                created = NoticeCreated(notice_id=email_id, user_id=user_id)
                await self.outbox.append(created, key=email_id, version=1)
        NOTICES.labels("created").inc()

    async def create_for_deleted(self, user: User, notice_id: str) -> None:
        """Request an email to an organization that the current transaction deletes.

        The notice holds only the address and the language, and only until its email is composed.
        """
        notice = SecurityNotice(
            id=notice_id,
            kind=NoticeKind.ACCOUNT_DELETED,
            account_id=DELETED_USER_ID,
            recipient_ids=(),
            created_at=self.clock(),
            email=user.account.email,
            language=user.account.language,
            expires_at=self.clock() + DELETED_ADDRESS_RETENTION,
        )
        await self.store.insert(notice)
        email_id = f"{EMAIL_PREFIX}:{notice_id}:{DELETED_USER_ID}"
        await self.outbox.append(NoticeCreated(notice_id=email_id), key=email_id, version=1)

    async def _compose_for_deleted(self, notice: SecurityNotice) -> NoticeEmail:
        await self.store.remove(notice.id)
        language = first_language(notice.language or "")
        text = await self._describe(notice, language)
        return NoticeEmail(
            email=notice.email or "",
            language=language,
            subject=text.subject,
            paragraphs=[text.body, *contact_paragraphs(language, self.contact_email)],
            link_path="/help",
            link_label=TEXTS.translate(language, "link.help"),
        )

    async def _email_ids(self, notice: SecurityNotice, user_id: str) -> list[str]:
        """Return the IDs of a recipient's email, and of a copy for each address that can undo.

        An attacker therefore cannot hide notices by changing the address first.
        """
        email_id = f"{EMAIL_PREFIX}:{notice.id}:{user_id}"
        if notice.email is not None and user_id == notice.account_id:
            return [email_id]
        changes = await self.email_changes.of_user(user_id)
        return [email_id, *(f"{email_id}:{change.id}" for change in changes if change.is_undoable)]

    async def compose(self, notice_id: str, user_id: str, change_id: str = "") -> NoticeEmail:
        """Return the email to one recipient. With `change_id`, it goes to that earlier address.

        Raises:
            NotFoundError: the notice or the recipient no longer exists.
            UnavailableError: Keycloak is unreachable.
        """
        notice = await self.store.get(notice_id)
        if notice is not None and notice.kind == NoticeKind.ACCOUNT_DELETED:
            return await self._compose_for_deleted(notice)
        if notice is None or user_id not in notice.recipient_ids:
            raise NotFoundError(NO_NOTICE)
        contact = await self.contacts.get(user_id)
        language = first_language(contact.language)
        text = await self._describe(notice, language)
        advice = TEXTS.translate(language, "advice.review")
        link_path = "/settings/security"
        link_label = TEXTS.translate(language, "link.review")
        if notice.kind in REVIEW_PAGES:
            advice = TEXTS.translate(language, f"kinds.{notice.kind}.advice")
            link_path = REVIEW_PAGES[notice.kind]
            link_label = TEXTS.translate(language, "link.workspace")
        if notice.objection_deadline is not None and notice.may_object(user_id):
            deadline = time_text(notice.objection_deadline)
            advice = TEXTS.translate(language, "advice.object", deadline=deadline)
            link_path = f"/security-notices/{notice_id}#{self._token(notice_id, user_id)}"
            link_label = TEXTS.translate(language, "link.object")
        email = notice.email if user_id == notice.account_id else None
        if change_id:
            change = await self.email_changes.get(change_id)
            if change is None or change.user_id != user_id or not change.is_undoable:
                raise NotFoundError(NO_NOTICE)
            email = change.old_email
        return NoticeEmail(
            email=email or contact.email,
            language=language,
            subject=text.subject,
            paragraphs=[text.body, advice, *contact_paragraphs(language, self.contact_email)],
            link_path=link_path,
            link_label=link_label,
        )

    async def read(self, notice_id: str, token: str) -> NoticeText:
        """Return a notice to the holder of its link.

        Raises:
            NotFoundError: the notice does not exist, or the token is wrong.
        """
        notice, user_id = await self._authorized(notice_id, token)
        recipient = await self.users.get(user_id)
        language = first_language(recipient.account.language if recipient else "")
        return await self._describe(notice, language)

    async def object(self, notice_id: str, token: str) -> NoticeText:
        """Publish a recipient's objection to the change. Idempotent.

        Raises:
            NotFoundError: the notice does not exist, or the token is wrong.
            ConflictError: the deadline has passed (code ``objection-closed``).
        """
        if await self.transaction(lambda: self._object(notice_id, token)):
            NOTICES.labels("objected").inc()
        return await self.read(notice_id, token)

    async def _object(self, notice_id: str, token: str) -> bool:
        notice, user_id = await self._authorized(notice_id, token)
        if notice.objected_at is not None:
            return False
        if not notice.accepts_objection(self.clock()):
            raise ConflictError("the period for objections has ended", code="objection-closed")
        await self._publish_objection(notice)
        account = await self.users.get(notice.account_id)
        entry = ActionAudited(
            actor_id=user_id,
            organization_id=account.id if account and account.role == ORGANIZATION else None,
            action="notice.object",
            target_id=notice.target_id or notice.account_id,
            reason=notice.kind,
        )
        await audit.record(self.outbox, entry)
        return True

    async def _publish_objection(self, notice: SecurityNotice) -> None:
        await self.store.set_objected(notice.id, self.clock())
        objected = SecurityNoticeObjected(
            kind=notice.kind,
            account_id=notice.account_id,
            actor_id=notice.actor_id,
            target_id=notice.target_id,
        )
        await self.outbox.append(objected, key=notice.account_id, version=1)

    async def reapply_objections(self, _: Restore, report: Report) -> None:
        """Publish the objections that were made after the target of a restore."""
        async for notice in self.store.lost_objections():
            await report(Finding(kind="objection reapplied", subject=notice.account_id))
            await self.transaction(partial(self._publish_objection, notice))

    async def sign_out_actor(self, objection: SecurityNoticeObjected) -> None:
        """End the sessions of the account that made a disputed change, which may be stolen."""
        record = await self.accounts.find_by_user_id(objection.actor_id or objection.account_id)
        if record is not None:
            await self.accounts.revoke_sessions(record.subject)

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the notices to a user for the personal data export."""
        yield Section(name="security notices", about="Sensitive changes that we emailed you about.")
        async for notice in self.store.of_recipient(user_id):
            yield Item(
                {
                    "kind": notice.kind,
                    "accountId": notice.account_id,
                    "createdAt": instant_text(notice.created_at),
                }
            )
        yield Section(name="email changes", about="Recent changes of your email address.")
        for change in await self.email_changes.of_user(user_id):
            yield Item({"oldEmail": change.old_email, "newEmail": change.new_email})

    async def _authorized(self, notice_id: str, token: str) -> tuple[SecurityNotice, str]:
        """Return a notice, and the ID of the recipient whose link has the token."""
        notice = await self.store.get(notice_id)
        for user_id in notice.recipient_ids if notice else ():
            if notice and hmac.compare_digest(
                token.encode(), self._token(notice_id, user_id).encode()
            ):
                return notice, user_id
        raise NotFoundError(NO_NOTICE)

    def _token(self, notice_id: str, user_id: str) -> str:
        return self.digests.objection_token(notice_id, user_id)

    async def _describe(self, notice: SecurityNotice, language: str) -> NoticeText:
        actor_id = notice.actor_id or notice.account_id
        users = await self.users.get_many(
            [notice.account_id, actor_id, notice.target_id or actor_id]
        )
        names = {user_id: without_links(user.profile.name) for user_id, user in users.items()}
        deleted = TEXTS.translate(language, "deletedAccount")
        deadline = notice.objection_deadline
        values = {
            "account": names.get(notice.account_id, deleted),
            "actor": names.get(actor_id, deleted),
            "member": names.get(notice.target_id or "", deleted),
            "target": without_links(notice.target_label or ""),
            "time": time_text(notice.created_at),
            "deadline": time_text(deadline) if deadline else "",
        }
        # A newer release can request a kind that this release has no text for.
        key = f"kinds.{notice.kind}" if TEXTS.has(f"kinds.{notice.kind}.body") else "unknownKind"
        return NoticeText(
            notice,
            subject=TEXTS.translate(language, f"{key}.subject", **values),
            body=TEXTS.translate(language, f"{key}.body", **values),
            accepts_objection=notice.accepts_objection(self.clock()),
        )
