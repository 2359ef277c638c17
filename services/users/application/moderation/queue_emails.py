"""Emails administrators about new reports, appeals and sellers that wait for a review."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import Final, get_args

from services.contracts.branding import first_language
from services.contracts.messages import NoticeCreated
from services.contracts.moderation import NoticeEmail
from services.contracts.roles import ADMIN
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Outbox, Restrictions, Transaction
from services.kit.storage.tombstones import pseudonym
from services.users.application.mail_recipients import Contacts
from services.users.application.moderation.models import QueueItem, QueueKind
from services.users.application.moderation.ports import QueueItems
from services.users.application.moderation.translations import TEXTS
from services.users.application.ports import Accounts, Teams
from services.users.application.throttle import Counters

# An email is not stored. Its ID is `queue:<time>:<a count for each kind>:<recipient's user ID>`.
QUEUE_PREFIX: Final = "queue"
KINDS: Final = get_args(QueueKind)
QUOTA_KEY: Final = "queue-emails"
MIN_INTERVAL = timedelta(minutes=15)


@dataclass(frozen=True, kw_only=True)
class QueueEmails:
    """Sends the first item immediately, and combines later ones into one email per interval."""

    items: QueueItems
    accounts: Accounts
    contacts: Contacts
    teams: Teams
    counters: Counters
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    clock: Clock = utc_now

    async def add_seller(self, organization_id: str) -> None:
        """Add an organization that waits for verification to the next email."""
        await self.transaction(lambda: self.items.add("seller", [organization_id], organization_id))

    async def run(self) -> None:
        """Request the emails that are due, until cancelled."""
        await self.items.poller.run(self.request_due)

    async def request_due(self) -> bool:
        """Request an email to each administrator. Return ``False`` if none is due.

        Raises:
            UnavailableError: Keycloak is unreachable. The items wait for the next interval.
        """
        if not await self.items.exist():
            return False
        count, _ = await self.counters.increment(QUOTA_KEY, MIN_INTERVAL)
        if count > 1:
            return False
        user_ids = set(await self.accounts.user_ids_with_role(ADMIN))
        user_ids -= self.restrictions.active.suspended_users

        async def work() -> None:
            items = await self.items.take()
            for user_id in sorted(user_ids):
                await self._request(user_id, items)

        await self.transaction(work)
        return True

    async def _request(self, user_id: str, items: Sequence[QueueItem]) -> None:
        """Request an email that omits the items about the recipient and the recipient's teams."""
        memberships = await self.teams.memberships(user_id)
        own = {pseudonym(user_id), *(pseudonym(member.organization_id) for member in memberships)}
        counts = Counter(item.kind for item in items if own.isdisjoint(item.account_digests))
        if counts:
            numbers = ",".join(str(counts[kind]) for kind in KINDS)
            notice_id = f"{QUEUE_PREFIX}:{self.clock():%Y%m%d%H%M%S%f}:{numbers}:{user_id}"
            message = NoticeCreated(notice_id=notice_id, user_id=user_id)
            await self.outbox.append(message, key=notice_id, version=1)

    async def compose(self, numbers: str, user_id: str) -> NoticeEmail:
        """Return an email with counts only, so that no reporter can write to administrators.

        Raises:
            NotFoundError: the recipient no longer exists.
            UnavailableError: Keycloak is unreachable.
        """
        contact = await self.contacts.get(user_id)
        language = first_language(contact.language)
        pairs = zip(KINDS, numbers.split(","), strict=False)
        counts = {kind: count for kind, count in pairs if count != "0"}
        return NoticeEmail(
            email=contact.email,
            language=language,
            subject=TEXTS.translate(language, "queue.subject"),
            paragraphs=[
                *(
                    TEXTS.translate(language, f"queue.{kind}", count=counts[kind])
                    for kind in counts
                ),
                TEXTS.translate(language, "queue.footer"),
            ],
            link_path="/admin/verifications" if counts.keys() == {"seller"} else "/admin",
            link_label=TEXTS.translate(language, "link.admin"),
        )
