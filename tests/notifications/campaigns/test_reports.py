"""Bounces and complaints: their classification, their authentication, and the sender's pause."""

from unittest.mock import AsyncMock

import pytest

from notifications.campaigns.harness import ADMIN, CLUB, Site
from services.contracts.errors import ConflictError, ForbiddenError, UnavailableError
from services.contracts.teams import Grant
from services.kit.restore_hooks import Restore
from services.kit.storage import revocations
from services.notifications.domain.campaigns import Counts, exceeded_limit
from services.notifications.gateways.mail_reports import Cause, cause_of, classify
from services.notifications.storage.campaigns import STANDINGS
from simulators.mail import reports

pytestmark = pytest.mark.shared_database

ORIGINAL = b"To: ada@example.com\r\nSubject: Friday\r\n\r\nText"
UNKNOWN_USER = "550 5.1.1 Recipient address rejected: User unknown"
QMAIL = b"""From: MAILER-DAEMON@mx.example.com
Subject: failure notice

Hi. This is the qmail-send program at mx.example.com.
I'm afraid I wasn't able to deliver your message to the following addresses.

<ada@example.com>:
Sorry, no mailbox here by that name. (#5.1.1)

--- Below this line is a copy of the message.
"""


def bounce(status: str, reply: str) -> bytes:
    return reports.bounce("b@example.com", "ada@example.com", ORIGINAL, status, reply)


COMPLAINT = reports.complaint("b@example.com", "ada@example.com", ORIGINAL)


@pytest.mark.parametrize(
    ("reply", "cause"),
    [
        ("5.1.1 <sender@example.com>: Recipient address rejected", Cause.BAD_ADDRESS),
        ("5.1.10 Null MX", Cause.BAD_ADDRESS),
        ("Unrouteable address", Cause.BAD_ADDRESS),
        ("5.2.2 Mailbox full", Cause.FULL_MAILBOX),
        ("5.1.0 <b@example.com>: Sender address rejected: User unknown in table", Cause.OTHER),
        ("5.7.1 Client host [5.1.1.9] blocked", Cause.OTHER),
        ("Your IP address 5.1.1.9 is listed", Cause.OTHER),
        ("5.7.0 Authentication required", Cause.OTHER),
        ("relay not permitted", Cause.OTHER),
    ],
)
def test_rejection_blames_the_address_only_if_the_server_does(reply: str, cause: Cause) -> None:
    assert cause_of(reply) is cause


REPORTS = {
    "unknown user": (bounce("5.1.1", UNKNOWN_USER), "bounce"),
    "exim": (bounce("5.0.0", "550 5.1.1 Go away"), "bounce"),
    "qmail": (QMAIL, "bounce"),
    "full": (bounce("5.2.2", "552 Mailbox full"), None),
    "blocked": (bounce("5.7.1", "554 Listed at a blocklist"), None),
    "delayed": (bounce("5.1.1", UNKNOWN_USER).replace(b"failed", b"delayed"), None),
    "abuse": (COMPLAINT, "complaint"),
    "not spam": (COMPLAINT.replace(b"Type: abuse", b"Type: not-spam"), None),
    "out of office": (b"Subject: Out of office\r\n\r\nI am away until Monday.", None),
    "nested": (b"Content-Type: message/rfc822\r\n\r\n" * 1_500, None),
}


@pytest.mark.parametrize("case", REPORTS)
def test_incoming_email_is_classified(case: str) -> None:
    raw, kind = REPORTS[case]
    assert classify(raw) == kind


@pytest.mark.parametrize(
    ("counts", "reason"),
    [
        (Counts(sent=1_000, bounces=30), "bounces"),
        (Counts(sent=1_000, bounces=29), None),
        (Counts(sent=19, bounces=19), None),
        (Counts(sent=10_000, complaints=10), "complaints"),
        (Counts(sent=10_000, complaints=9), None),
        (Counts(sent=100, complaints=2), None),
    ],
)
def test_limit_needs_both_the_rate_and_the_minimum(counts: Counts, reason: str | None) -> None:
    assert exceeded_limit(counts) == reason


async def test_rejected_addresses_are_suppressed_and_pause_the_campaign(site: Site) -> None:
    names = site.subscribe(45)
    site.relay.replies = dict.fromkeys(names[:20], UNKNOWN_USER)
    campaign_id = await site.start()
    await site.work()
    assert site.audiences.suppressed == dict.fromkeys(names[:20], "bounce")
    assert (await site.get(campaign_id)).reason == "sender-paused"
    assert len(site.relay.names) < 25
    assert await site.notices() == ["bounces"]


@pytest.mark.parametrize("bounce_address", ["", "bounces@example.com"])
async def test_report_counts_once_and_only_for_the_contact_of_its_token(
    site: Site, bounce_address: str
) -> None:
    site.subscribe(2)
    campaign_id = await site.start()
    await site.work(site.replica(campaign_bounce_address=bounce_address))
    name, other = site.relay.names
    # With a tagged return path, a report needs none of the original headers.
    original = b"" if bounce_address else site.relay.messages[0]
    report = reports.bounce(
        site.relay.return_paths[0], f"{other}@example.com", original, "5.1.1", UNKNOWN_USER
    )
    site.audiences.is_down = True
    with pytest.raises(UnavailableError):
        await site.reputation.receive(report)
    site.audiences.is_down = False
    for _ in range(2):
        await site.reputation.receive(report)
    assert site.audiences.suppressed == {name: "bounce"}
    assert (await site.get(campaign_id)).counts.bounces == 1


async def test_forged_reports_change_nothing(site: Site) -> None:
    site.subscribe(3)
    campaign_id = await site.start()
    await site.work()
    for index in range(3):
        token = site.message(index)["X-Delivery-Token"].encode()
        await site.reputation.receive(site.complaint(index).replace(token, b"0" * 32))
    assert site.audiences.suppressed == {}
    assert (await site.get(campaign_id)).counts.complaints == 0


async def test_token_that_the_organizer_quotes_does_not_divert_a_complaint(site: Site) -> None:
    site.subscribe(1, "accomplice")
    await site.start()
    await site.work()
    site.subscribe(1)
    campaign_id = await site.start(subject=f"+{site.message()['X-Delivery-Token']}")
    await site.work(site.replica(campaign_bounce_address=""))
    await site.reputation.receive(site.complaint(1))
    assert (await site.get(campaign_id)).counts.complaints == 1


async def provoke_complaints(site: Site) -> None:
    """Send three small campaigns, and report one email of each."""
    for number in range(3):
        site.subscribe(2, f"list{number}-")
        await site.start()
        await site.work()
        await site.reputation.receive(site.complaint(-1))


async def test_paused_sender_stays_paused_until_an_impartial_administrator_lifts_it(
    site: Site,
) -> None:
    await provoke_complaints(site)
    assert await site.notices() == ["complaints"]
    campaign_id = await site.draft()
    with pytest.raises(ConflictError, match="paused"):
        await site.use_cases.send(CLUB, campaign_id, None, None)
    site.grants["marta"] = Grant("manager")
    with pytest.raises(ForbiddenError):
        await site.reputation.resume(ADMIN, "club")

    site.grants.clear()
    site.advance(hours=1)
    await site.reputation.resume(ADMIN, "club")
    for late in (0, 2, 4):
        await site.reputation.receive(site.complaint(late))
    site.subscribe(1)
    await site.use_cases.send(CLUB, campaign_id, None, None)
    await site.work()
    await site.reputation.receive(site.complaint(-1))
    assert await site.notices() == ["complaints", "resumed"]


async def test_pause_of_a_sender_survives_a_restore(site: Site) -> None:
    restore = Restore(id="restore", target=site.now)
    site.advance(minutes=1)
    await provoke_complaints(site)
    await site.database[STANDINGS].delete_many({})
    log = await site.database[revocations.COLLECTION].find().to_list()
    await site.database[revocations.RESTORED].insert_many(log)
    await site.reputation.after_restore(restore, AsyncMock())
    assert (await site.use_cases.setup(CLUB)).standing.reason == "complaints"
