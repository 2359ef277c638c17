"""Shows decisions to the affected user, and accepts appeals."""

from collections.abc import Sequence
from dataclasses import dataclass

from services.contracts import texts
from services.contracts.branding import first_language
from services.contracts.errors import ForbiddenError, NotFoundError
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Transaction
from services.users.application.mail_recipients import Contacts
from services.users.application.moderation.case_writer import CaseWriter
from services.users.application.moderation.digests import Digests
from services.users.application.moderation.models import MAX_TEXT, Case, Decision, Note
from services.users.application.moderation.ports import Cases
from services.users.application.moderation.statements import Statement
from services.users.application.ports import Users


@dataclass(frozen=True, kw_only=True)
class Appeals:
    """The use cases of affected users. They never reveal a report or a decision for no action."""

    users: Users
    cases: Cases
    contacts: Contacts
    writer: CaseWriter
    digests: Digests
    transaction: Transaction
    contact_email: str
    clock: Clock = utc_now

    async def decisions_in_force(self, user_id: str) -> list[Decision]:
        """Return the decisions that restrict an account or its content, newest first."""
        cases = await self.cases.find_by_account(user_id)
        decisions = [decision for case in cases for decision in case.decisions_in_force]
        return sorted(decisions, key=lambda decision: decision.decided_at, reverse=True)

    async def statements(self, user_id: str, language: str | None = None) -> list[Statement]:
        """Return the statements of reasons that a user may read, newest first."""
        language = await self._language(user_id, language)
        statements = [
            Statement(case.target, decision, language, self.contact_email)
            for case in await self._readable(user_id, await self.cases.find_by_account(user_id))
            for decision in case.decisions
            if decision.ruling.is_adverse
        ]
        return sorted(statements, key=lambda statement: statement.decision.decided_at, reverse=True)

    async def statement(
        self, user_id: str, decision_id: str, language: str | None = None
    ) -> Statement:
        """Return a statement of reasons, by default in the account's language.

        Raises:
            NotFoundError: the decision does not exist or does not affect the user.
            ForbiddenError: the user inherited the case through an unverified email address.
        """
        case = await self._case(user_id, decision_id)
        if not await self._readable(user_id, [case]):
            message = "verify the email address that this decision refers to"
            raise ForbiddenError(message, code="email-not-verified")
        language = await self._language(user_id, language)
        return Statement(case.target, case.decision(decision_id), language, self.contact_email)

    async def appeal(self, user_id: str, decision_id: str, text: str) -> Statement:
        """Appeal a decision. Repeating the same appeal changes nothing.

        Raises:
            NotFoundError, ForbiddenError: see `statement`.
            ConflictError: the decision was already appealed or reversed.
        """
        appeal = Note(texts.paragraphs("text", text, MAX_TEXT), self.clock())
        statement = await self.statement(user_id, decision_id)

        async def work() -> Decision:
            before = await self._case(user_id, decision_id)
            decision = before.decision(decision_id)
            if decision.appeal is not None and decision.appeal.text == appeal.text:
                return decision
            case = before.appealed(decision_id, appeal)
            await self.writer.save(before, case)
            await self.writer.audit(case, "decision.appeal", actor_id=user_id)
            await self.writer.notify_administrators("appeal", case)
            return case.decision(decision_id)

        appealed = await self.transaction(work)
        return Statement(statement.target, appealed, statement.language, self.contact_email)

    async def _case(self, user_id: str, decision_id: str) -> Case:
        case = await self.cases.find_by_decision(decision_id)
        if case and user_id in case.account_ids and case.decision(decision_id).ruling.is_adverse:
            return case
        raise NotFoundError("no such decision")

    async def _readable(self, user_id: str, cases: Sequence[Case]) -> Sequence[Case]:
        """Drop inherited cases, unless the user has verified the original owner's address."""
        if all(case.owner_id == user_id for case in cases):
            return cases
        contact = await self.contacts.get(user_id)
        digest = self.digests.address(contact.email) if contact.is_verified else None
        return [
            case for case in cases if case.owner_id == user_id or digest in case.address_digests
        ]

    async def _language(self, user_id: str, requested: str | None) -> str:
        user = await self.users.get(user_id)
        if user is None:
            raise NotFoundError("no such user")
        return first_language(requested or user.account.language)
