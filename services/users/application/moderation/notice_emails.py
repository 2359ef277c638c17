"""Composes the emails to reporters and affected users, which the notifications service sends."""

from dataclasses import dataclass
from typing import get_args

from services.contracts.branding import first_language
from services.contracts.errors import ForbiddenError, NotFoundError
from services.contracts.moderation import NoticeEmail
from services.users.application.mail_recipients import Contacts
from services.users.application.moderation.appeals import Appeals
from services.users.application.moderation.case_writer import OwnerNotice, ReporterNotice
from services.users.application.moderation.queue_emails import QUEUE_PREFIX, QueueEmails
from services.users.application.moderation.reporting import Reporting
from services.users.application.moderation.statements import (
    Statement,
    contact_paragraphs,
    time_text,
)
from services.users.application.moderation.translations import TEXTS
from services.users.application.security.email_changes import CONFIRMATION_PREFIX, EmailChanges
from services.users.application.security.email_codes import CODE_PREFIX, EmailCodes
from services.users.application.security.notices import EMAIL_PREFIX, SecurityNotices

NO_NOTICE = "no such notice"


class NoticeNotFoundError(NotFoundError):
    """The email must be dropped. A sender of release 0.2.0 retries a 404 without this code."""

    code = "notice-not-found"


@dataclass(frozen=True, kw_only=True)
class NoticeEmails:
    """Turns the ID of a notice into its recipient and text."""

    reporting: Reporting
    appeals: Appeals
    security_notices: SecurityNotices
    email_changes: EmailChanges
    email_codes: EmailCodes
    queue_emails: QueueEmails
    contacts: Contacts
    contact_email: str

    async def compose(self, notice_id: str) -> NoticeEmail:
        """Return the email for a notice that moderation or account security requested.

        Raises:
            NoticeNotFoundError: the subject or the recipient is gone, or access is denied.
            UnavailableError: Keycloak is unreachable.
        """
        try:
            return await self._compose(notice_id)
        except (NotFoundError, ForbiddenError) as error:
            raise NoticeNotFoundError(NO_NOTICE) from error

    async def _compose(self, notice_id: str) -> NoticeEmail:
        match notice_id.split(":"):
            case [prefix, security_notice_id, user_id, *rest] if prefix == EMAIL_PREFIX:
                return await self.security_notices.compose(security_notice_id, user_id, *rest[:1])
            case [prefix, change_id] if prefix == CONFIRMATION_PREFIX:
                return await self.email_changes.compose_confirmation(change_id)
            case [prefix, user_id, _, _] if prefix == CODE_PREFIX:
                return await self.email_codes.compose(notice_id, user_id)
            case [prefix, _, numbers, user_id] if prefix == QUEUE_PREFIX:
                return await self.queue_emails.compose(numbers, user_id)
        match notice_id.split("-", 2):
            case [kind, report_id] if kind in get_args(ReporterNotice):
                return await self._to_reporter(kind, report_id)
            case [kind, decision_id, user_id] if kind in get_args(OwnerNotice):
                return await self._to_owner(kind, decision_id, user_id)
        raise NotFoundError(NO_NOTICE)

    async def _to_reporter(self, kind: str, report_id: str) -> NoticeEmail:
        """Compose an email without any user's text, because its address may be a stranger's."""
        status = await self.reporting.get(report_id)
        reporter = status.report.reporter
        email = reporter.email
        language = first_language(reporter.language or "")
        if reporter.user_id is not None:
            contact = await self.contacts.get(reporter.user_id)
            email = contact.email
            language = first_language(contact.language)
        if email is None:
            raise NotFoundError(NO_NOTICE)
        keys = ["report.received", "report.pending", "report.unexpected"]
        if kind == "outcome":
            keys = ["report.received", f"report.{status.outcome}", "automation", "redress"]
        time = time_text(status.report.created_at)
        return NoticeEmail(
            email=email,
            language=language,
            subject=TEXTS.translate(language, f"{kind}.subject"),
            paragraphs=[
                *(TEXTS.translate(language, key, time=time) for key in keys),
                *contact_paragraphs(language, self.contact_email),
            ],
            link_path=f"/reports/{report_id}#{status.token}",
            link_label=TEXTS.translate(language, "link.report"),
        )

    async def _to_owner(self, kind: str, decision_id: str, user_id: str) -> NoticeEmail:
        statement = await self.appeals.statement(user_id, decision_id)
        subject = TEXTS.translate(statement.language, f"{kind}.subject")
        return NoticeEmail(
            email=(await self.contacts.get(user_id)).email,
            language=statement.language,
            subject=statement.subject() if kind == "statement" else subject,
            paragraphs=statement.paragraphs() if kind == "statement" else _update(kind, statement),
            link_path=f"/moderation/decisions/{decision_id}",
            link_label=TEXTS.translate(statement.language, "link.decision"),
        )


def _update(kind: str, statement: Statement) -> list[str]:
    """Return the text about a decision that was upheld, was reversed or has expired."""
    language = statement.language
    decision = statement.decision
    body = (
        statement.reversal() if kind == "reversed" else [TEXTS.translate(language, f"{kind}.body")]
    )
    paragraphs = [statement.introduction(), *body]
    if decision.resolution is not None and decision.status == kind:
        paragraphs.append(decision.resolution.text)
    if kind == "upheld":
        paragraphs.append(TEXTS.translate(language, "redress"))
    return [*paragraphs, *contact_paragraphs(language, statement.contact_email)]
