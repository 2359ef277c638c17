"""Scheduling, content and delivery of digest emails, tested with a real SMTP server."""

import asyncio
import base64
import email.policy
import json
import re
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path
from typing import Any, get_args

import pytest

from client import Client, eventually
from fakes import Clock, Restrictions
from hostile.keycloak_admin import Keycloak
from notifications.fakes import Sockets
from servers import free_port
from services.contracts.contact import Contact
from services.contracts.errors import NotFoundError, UnavailableError
from services.contracts.languages import LANGUAGES
from services.kit.storage.mongo import Mongo
from services.notifications.app import build_use_cases
from services.notifications.application import templates
from services.notifications.application.deliveries import MAX_ITEMS, MAX_TRIES, DeliveryWorker
from services.notifications.application.mails import MailUseCases
from services.notifications.application.templates import Item
from services.notifications.domain import (
    EmailContent,
    Event,
    Interest,
    ListedKind,
    Preferences,
    QuietHours,
    notification,
)
from services.notifications.gateways.smtp import MailSettings, SmtpMailer
from services.notifications.http.unsubscribe import SignedUnsubscribeLinks
from services.notifications.storage.delivery_schedule import MongoRecipients
from services.notifications.storage.notifications import MongoNotifications
from services.notifications.storage.stores import INDEXES, mongo_stores
from simulators.mail.mailbox import Mail, Mailbox
from stand_ins.authority import CertificateAuthority
from stand_ins.mail_server import LOGIN, mail_server

pytestmark = pytest.mark.shared_database

EVENT = Event(
    status="PUBLISHED",
    name="Notte & <b>",
    date="2026-05-02T20:00:00",
    location_name="Teatro",
    time_zone="Europe/Rome",
)


@pytest.mark.parametrize("kind", get_args(ListedKind))
def test_every_notification_kind_has_all_translations(kind: ListedKind) -> None:
    names = {"userName": "Ada", "followerName": "Ada", "creatorName": "Ada"}
    item = Item("i", kind, {**names, "organizationName": "Ada"}, EVENT)
    texts = {language: templates.render_line(item, language) for language in LANGUAGES}
    assert len(set(texts.values())) == len(LANGUAGES)
    for text in texts.values():
        assert "Ada" in text or "Notte" in text or kind == "follow-suggestion"
        assert "{" not in text
        assert "2026, 22:00 CEST" in text or "20:00" not in text


def test_dispute_outcome_has_all_translations() -> None:
    fields = [{}, {"outcome": "won"}, {"outcome": "lost"}]
    items = [Item("i", "payment-disputed", metadata, EVENT) for metadata in fields]
    texts = {templates.render_line(item, language) for item in items for language in LANGUAGES}
    assert len(texts) == len(items) * len(LANGUAGES)
    assert all("Notte" in text for text in texts)


class Contacts:
    """Fake contact lookup with a fixed set of email addresses."""

    def __init__(self) -> None:
        self.wait_for_users = {"anna": Contact("anna@example.com", is_verified=True, language="it")}

    async def get(self, user_id: str) -> Contact:
        if user_id not in self.wait_for_users:
            raise NotFoundError("no such user")
        return self.wait_for_users[user_id]


def mail_settings(port: int, **changes: object) -> dict[str, Any]:
    return {
        "port": 1,
        "host": "x",
        "amqp_url": "amqp://x",
        "keycloak_url": "http://x",
        "token_issuer": "http://x",
        "client_id": "x",
        "client_secret": "x",
        "mongo_url": "mongodb://x",
        "smtp_host": "127.0.0.1",
        "smtp_port": port,
        "mail_sender": "notte@example.com",
        "mail_sender_name": "EvenToNight",
        **changes,
    }


def mailer(port: int, connections: int = 2, **changes: object) -> SmtpMailer:
    return SmtpMailer(MailSettings(**mail_settings(port, **changes)), connections)


class MailHarness:
    """Two email delivery workers and the SMTP server that receives their emails."""

    def __init__(self, database: Mongo, folder: Path) -> None:
        self.clock = Clock()
        self.contacts = Contacts()
        self.database = database
        self.stored = MongoNotifications(database, Restrictions(), clock=self.clock)
        self.mailbox = Mailbox(folder)
        self.port = free_port()
        self.stores = replace(mongo_stores(database, Restrictions()), notifications=self.stored)
        self.mailer = mailer(self.port)
        self.mails = MailUseCases(
            pending=build_use_cases(self.stores, Sockets()).pending,
            notifications=self.stored,
            email_queue=self.stores.email_queue,
            app_url="http://localhost/",
            contacts=self.contacts,
            mailer=self.mailer,
            unsubscribe_links=SignedUnsubscribeLinks("http://n.localhost", lambda: "key"),
        )
        recipients = MongoRecipients(database, "mail", clock=self.clock)
        worker = DeliveryWorker(recipients=recipients, sender=self.mails, clock=self.clock)
        self.workers = worker, replace(worker)

    async def notify(
        self, kind: ListedKind, *about: str, user_id: str = "anna", **more: str
    ) -> None:
        metadata = {"eventId": about[-1], "eventName": "Notte", "date": EVENT.date, **more}
        item = notification(kind, user_id, metadata, about, self.clock(), "".join(more))
        await self.database.transaction(lambda: self.stored.append([item]))

    async def send(self, **elapsed: float) -> list[Mail]:
        """Advance the clock, run the workers concurrently, and return all emails received."""
        self.clock.advance(**elapsed)
        while any(await asyncio.gather(*(worker.send_next() for worker in self.workers * 3))):
            pass
        return self.mailbox.newest()


@pytest.fixture
async def harness(database: Mongo, tmp_path: Path) -> AsyncIterator[MailHarness]:
    await database.ensure_indexes(INDEXES)
    mail_harness = MailHarness(database, tmp_path)
    await mongo_stores(database, Restrictions()).events.put("e", EVENT, 1)
    loop = asyncio.get_running_loop()
    server = await loop.create_server(mail_harness.mailbox.smtp, "127.0.0.1", mail_harness.port)
    yield mail_harness
    await mail_harness.mailer.close()
    server.close()


async def test_pending_notifications_are_sent_once_in_one_digest(harness: MailHarness) -> None:
    await harness.notify("reminder", "e")
    assert await harness.send(minutes=4) == []
    await harness.notify("event-changed", "e")
    (mail,) = await harness.send(minutes=2)
    assert (mail.to, mail.subject) == ("anna@example.com", "Hai 2 nuove notifiche")
    assert "Notte & <b> sta per iniziare: 2 maggio 2026, 22:00 CEST, Teatro" in mail.text
    assert ">Modifiche a Notte &amp; &lt;b&gt;" in mail.html
    assert len(await harness.send(days=1)) == 1
    await harness.notify("event-cancelled", "e")
    assert len(await harness.send(minutes=6)) == 2


async def test_new_quiet_hours_delay_already_scheduled_email(harness: MailHarness) -> None:
    await harness.notify("event-cancelled", "e")
    hour = harness.clock().hour
    await harness.stored.set_preferences(
        "anna", Preferences(quiet_hours=QuietHours(hour, (hour + 3) % 24))
    )
    assert await harness.send(minutes=6) == []
    assert await harness.send(hours=1) == []
    assert len(await harness.send(hours=2)) == 1


@pytest.mark.parametrize("is_set_first", [True, False])
async def test_removing_quiet_hours_releases_delayed_email(
    harness: MailHarness, *, is_set_first: bool
) -> None:
    hour = harness.clock().hour
    quiet = Preferences(quiet_hours=QuietHours(hour, (hour + 8) % 24))
    await harness.stored.set_preferences("anna", quiet if is_set_first else Preferences())
    await harness.notify("event-cancelled", "e")
    await harness.stored.set_preferences("anna", quiet)
    assert await harness.send(hours=1) == []
    await harness.stored.set_preferences("anna", Preferences())
    assert len(await harness.send(minutes=15)) == 1
    assert len(await harness.send(days=1)) == 1


async def test_digest_with_many_likes_lists_cancellation_first(harness: MailHarness) -> None:
    await harness.stored.set_preferences(
        "anna", Preferences(mailed=frozenset({"event-cancelled", "like"}))
    )
    await harness.notify("event-cancelled", "e")
    for number in range(30):
        await harness.notify("like", f"user {number}", "e")
    (mail,) = await harness.send(minutes=6)
    lines = [line for line in mail.text.splitlines() if line.startswith("- ")]
    assert (mail.subject, len(lines), lines[-1]) == ("Hai 31 nuove notifiche", 20, "- e altre 12")
    assert "annullato" in lines[0]


async def test_read_or_outdated_notifications_are_not_emailed(harness: MailHarness) -> None:
    await harness.notify("event-cancelled", "e")
    await harness.stored.mark_read("anna", newest=9)
    assert await harness.send(minutes=6) == []
    await harness.notify("reminder", "e")
    await harness.stores.events.put("e", Event(status="CANCELLED"), 2)
    assert await harness.send(minutes=6) == []
    await harness.notify("event-changed", "gone")
    assert await harness.send(minutes=6) == []


async def test_reminder_for_rescheduled_event_is_not_emailed(harness: MailHarness) -> None:
    await harness.notify("reminder", "e")
    await harness.stores.events.put("e", Event(date="2027-01-05T20:00:00"), 2)
    assert await harness.send(minutes=6) == []


async def test_notification_about_blocked_user_is_not_emailed(harness: MailHarness) -> None:
    await harness.stored.set_preferences("anna", Preferences(mailed=frozenset({"new_event"})))
    await harness.stores.blocks.set_block("anna", "club", 1, active=True)
    for mails, organization in enumerate(("club", "band")):
        await harness.notify("new_event", organization, "e")
        assert len(await harness.send(minutes=30)) == mails


async def test_new_event_email_names_the_source_of_a_sale(harness: MailHarness) -> None:
    await harness.stored.set_preferences("anna", Preferences(mailed=frozenset({"new_event"})))
    await harness.notify("new_event", "club", "e")
    (mail,) = await harness.send(minutes=30)
    assert "/events/e?source=follow" in mail.text


@pytest.mark.parametrize("kind", ["like", "follow"])
async def test_undone_like_or_follow_is_not_emailed(harness: MailHarness, kind: ListedKind) -> None:
    await harness.stored.set_preferences("anna", Preferences(mailed=frozenset({kind})))
    interests = harness.stores.interests
    subject = "e" if kind == "like" else "anna"
    metadata = {"userId": "bruno", "eventId": "e", "followerId": "bruno"}
    for user_id, active in (("bruno", False), ("carla", True)):
        fields = metadata | {"userId": user_id, "followerId": user_id}
        item = notification(kind, "anna", fields, (user_id,), harness.clock())
        await harness.database.transaction(partial(harness.stored.append, [item]))
        interest = Interest(user_id=user_id, subject_id=subject, active=active)
        await interests.put(f"{user_id}:{subject}", interest, 1)
        assert len(await harness.send(minutes=30)) == active


async def test_enabling_emails_does_not_send_earlier_notifications(harness: MailHarness) -> None:
    await harness.stored.set_preferences("anna", Preferences(mailed=frozenset()))
    await harness.notify("event-cancelled", "e")
    await harness.stored.set_preferences("anna", Preferences())
    await harness.notify("reminder", "e")
    (mail,) = await harness.send(minutes=6)
    assert "annullato" not in mail.text


@pytest.mark.parametrize(
    ("kind", "is_liked", "mails"),
    [
        ("reminder", False, 0),
        ("reminder", True, 1),
        ("order-confirmed", True, 0),
        ("event-cancelled", False, 1),
    ],
)
async def test_digest_after_refund_contains_only_relevant_notifications(
    harness: MailHarness, *, kind: ListedKind, is_liked: bool, mails: int
) -> None:
    await harness.stored.set_preferences("anna", Preferences(mailed=frozenset({kind})))
    await harness.notify(kind, "e", orderId="o")
    for key, active in (("anna:e:o", False), ("anna:e", is_liked)):
        interest = Interest(user_id="anna", subject_id="e", active=active)
        await harness.stores.interests.put(key, interest, 1)
    assert len(await harness.send(minutes=6)) == mails


async def test_decided_dispute_emails_only_the_outcome(harness: MailHarness) -> None:
    await harness.stored.set_preferences(
        "anna", Preferences(mailed=frozenset({"payment-disputed"}))
    )
    await harness.notify("payment-disputed", "e", disputeId="another")
    await harness.notify("payment-disputed", "e")
    await harness.notify("payment-disputed", "e", outcome="won")
    (mail,) = await harness.send(minutes=6)
    won = Item("i", "payment-disputed", {"eventName": EVENT.name, "outcome": "won"}, EVENT)
    assert templates.render_line(won, "it") in mail.text
    assert mail.subject == "Hai 2 nuove notifiche"


async def test_daily_digest_is_sent_once_per_day_with_concurrent_workers(
    harness: MailHarness,
) -> None:
    await harness.stored.set_preferences(
        "anna", Preferences(daily=True, mailed=frozenset({"tickets-sold"}))
    )
    sent: list[datetime] = []
    for step in range(7 * 8):
        await harness.notify("tickets-sold", f"order {step}", "e")
        mails = await harness.send(hours=3)
        sent += [harness.clock()] * (len(mails) - len(sent))
    assert sent == [sent[0] + timedelta(days=day) for day in range(7)]


@pytest.mark.parametrize("kind", ["friend-attending", "order-confirmed"])
async def test_attendance_and_order_for_cancelled_event_are_not_emailed(
    harness: MailHarness, kind: ListedKind
) -> None:
    await harness.stored.set_preferences("anna", Preferences(mailed=frozenset({kind})))
    await harness.notify(kind, "first", "e")
    assert len(await harness.send(minutes=6)) == 1
    await harness.notify(kind, "second", "e")
    await harness.stores.events.put("e", Event(status="CANCELLED"), 2)
    assert len(await harness.send(hours=1)) == 1


async def test_cancellation_email_for_deleted_event_includes_date(harness: MailHarness) -> None:
    await harness.notify("event-cancelled", "gone", timeZone="Europe/Rome")
    (mail,) = await harness.send(minutes=6)
    assert "Evento annullato: Notte, 2 maggio 2026, 22:00 CEST" in mail.text


async def test_event_change_email_includes_end_time(harness: MailHarness) -> None:
    await harness.stores.events.put("e", Event(end_date="2026-05-03T02:00:00"), 2)
    await harness.notify("event-changed", "e")
    (mail,) = await harness.send(minutes=6)
    assert "22:00 CEST - 3 maggio 2026, 04:00 CEST" in mail.text


async def test_digest_with_many_sales_includes_earlier_dispute(harness: MailHarness) -> None:
    mailed: frozenset[ListedKind] = frozenset({"payment-disputed", "tickets-sold"})
    await harness.stored.set_preferences("anna", Preferences(mailed=mailed))
    await harness.notify("payment-disputed", "e")
    for order in range(MAX_ITEMS):
        await harness.notify("tickets-sold", f"order {order}", "e")
    (mail,) = await harness.send(minutes=6)
    disputed = Item("i", "payment-disputed", {"eventName": EVENT.name}, EVENT)
    assert templates.render_line(disputed, "it") in mail.text


async def test_withdrawn_notification_is_neither_listed_nor_emailed(harness: MailHarness) -> None:
    await harness.stored.set_preferences("anna", Preferences(mailed=frozenset({"review-replied"})))
    for event_id in ("e", "other"):
        await harness.notify("review-replied", "club", event_id)
    await harness.stored.delete_by_kind("review-replied", "club", "e", user_id="bruno")
    assert await harness.stored.count("anna", "v2") == 2
    await harness.stored.delete_by_kind("review-replied", "e", user_id="anna")
    (left,) = await harness.stored.list_before("anna", None, 9)
    assert left.metadata["eventId"] == "other"
    await harness.stored.delete_by_kind("review-replied", "club")
    assert await harness.send(minutes=6) == []


async def test_unverified_or_deleted_user_gets_no_digest(harness: MailHarness) -> None:
    harness.contacts.wait_for_users["bruno"] = Contact(
        "x@example.com", is_verified=False, language="en"
    )
    for user_id in ("bruno", "who left"):
        await harness.notify("reminder", "e", user_id=user_id)
    assert await harness.send(minutes=6) == []


async def test_smtp_outage_retries_email_up_to_attempt_limit(harness: MailHarness) -> None:
    working = harness.workers
    offline = replace(harness.mails, mailer=mailer(free_port()))
    failing = replace(working[0], sender=offline), replace(working[1], sender=offline)
    harness.workers = failing
    await harness.notify("reminder", "e")
    for _ in range(3):
        assert await harness.send(minutes=16) == []
    harness.workers = working
    assert len(await harness.send(minutes=16)) == 1
    harness.workers = failing
    await harness.notify("event-changed", "e")
    for _ in range(MAX_TRIES + 1):
        await harness.send(minutes=16)
    harness.workers = working
    assert len(await harness.send(days=1)) == 1


@pytest.mark.parametrize("encryption", ["StartTLS", "TLS"])
async def test_smtp_over_tls_requires_trusted_certificate_and_valid_login(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, encryption: str
) -> None:
    authority = CertificateAuthority(tmp_path)
    content = EmailContent("Notte", "text", "<p>text</p>")
    is_implicit_tls = encryption == "TLS"
    async with mail_server(authority.certificate(), implicit_tls=is_implicit_tls) as server:
        port, received = server
        options: dict[str, Any] = {"smtp_encryption": encryption, "smtp_username": LOGIN[0]}
        right = mailer(port, **options, smtp_password=LOGIN[1])
        with pytest.raises(UnavailableError):  # The certificate's CA is not trusted yet.
            await right.send("anna@example.com", content, unsubscribe_url="http://n.localhost/stop")
        monkeypatch.setenv("SSL_CERT_FILE", str(authority.file))
        right = mailer(port, **options, smtp_password=LOGIN[1])
        wrong = mailer(port, **options, smtp_password="x")
        with pytest.raises(UnavailableError):
            await wrong.send("anna@example.com", content, unsubscribe_url="http://n.localhost/stop")
        assert not received
        assert await right.send(
            "anna@example.com", content, unsubscribe_url="http://n.localhost/stop"
        )
        await right.close()
        assert [mail.rcpt_tos for mail in received] == [["anna@example.com"]]


def test_email_headers_resist_injection_and_keep_long_url_intact() -> None:
    title = "=?utf-8?q?x=0D=0AReply-To:_e@example.com?="
    unsubscribe_url = f"https://n.localhost/{'t' * 120}"
    message = mailer(1).message(
        "anna@example.com", EmailContent(title, "text", "html"), unsubscribe_url
    )
    lines = message.decode().splitlines()
    assert f"List-Unsubscribe: <{unsubscribe_url}>" in lines
    assert not any(line.startswith("Reply-To") for line in lines)


def test_folded_subject_keeps_its_spaces() -> None:
    for length in range(1, 70):
        content = EmailContent(f"{'n' * length} al Théâtre Édouard è qui", "perché", "html")
        sent = mailer(1).message("anna@example.com", content, "http://n.localhost")
        assert sent.isascii()
        assert (
            email.message_from_bytes(sent, policy=email.policy.SMTP)["Subject"] == content.subject
        )


async def test_server_without_smtputf8_accepts_idn_domain_but_not_unicode_local_part() -> None:
    content = EmailContent("Notte", "text", "html")
    unsubscribe_url = "http://n.localhost/stop"
    async with mail_server() as (port, received):
        sender = mailer(port, smtp_username=LOGIN[0], smtp_password=LOGIN[1])
        assert await sender.send("anna@straße.example", content, unsubscribe_url=unsubscribe_url)
        assert not await sender.send("zoë@example.com", content, unsubscribe_url=unsubscribe_url)
        assert [mail.rcpt_tos for mail in received] == [["anna@xn--strae-oqa.example"]]


async def test_unsubscribe_link_stops_digest_emails(harness: MailHarness) -> None:
    await harness.notify("reminder", "e")
    (mail,) = await harness.send(minutes=6)
    link = re.search(r"http://n\.localhost/unsubscribe/(\S+)", mail.text)
    assert link is not None
    assert await harness.mails.unsubscribe(link[1]) == "it"
    await harness.notify("event-changed", "e")
    assert len(await harness.send(days=1)) == 1
    with pytest.raises(NotFoundError):
        await harness.mails.unsubscribe(link[1][:-4] + "AAAA")


async def test_cancelling_liked_event_sends_email_end_to_end(product: Client) -> None:
    organizer = await product.register("organization")
    member = await product.register()
    await product.wait_for_users(organizer, member)
    keycloak = Keycloak(product, product.http)
    (user,) = await keycloak.call("GET", f"eventonight/users?exact=true&email={member.email}")
    path = f"eventonight/users/{user['id']}"
    account = await keycloak.call("GET", path)
    await keycloak.call("PUT", path, {**account, "emailVerified": True})
    title = f"Notte {member.username}"
    event_id = await product.create_event(organizer, title=title)

    async def liked() -> bool:
        path = f"/events/{event_id}/likes"
        body = {"userId": member.id}
        response = await product.interactions("POST", path, json=body, headers=member.auth)
        return response.is_success

    await eventually(liked)
    database = Mongo(product.servers.environment("notifications")["MONGO_URL"], service="test")

    async def interested() -> bool:
        return await database["interests"].find_one({"userId": member.id}) is not None

    await eventually(interested)
    await product.events("DELETE", f"/{event_id}", headers=organizer.auth)
    due = {"_id": member.id, "mail.at": {"$exists": True}}

    async def make_email_due() -> bool:
        change = {"$set": {"mail.at": datetime.now(UTC)}}
        return (await database["recipients"].update_one(due, change)).matched_count == 1

    await eventually(make_email_due)
    # Saving the preferences wakes the email job, which cannot know about the direct write.
    path = "/v2/notifications/preferences"
    await product.notifications("PUT", path, json={"daily": False}, headers=member.auth)

    async def mailed() -> bool:
        return any(title in mail["subject"] for mail in await product.mails(member.email))

    await eventually(mailed)
    await database.close()


async def test_refreshed_token_reports_verified_email(product: Client) -> None:
    member = await product.register()
    keycloak = Keycloak(product, product.http)
    (account,) = await keycloak.call("GET", f"eventonight/users?exact=true&email={member.email}")
    await keycloak.call(
        "PUT", f"eventonight/users/{account['id']}", {**account, "emailVerified": True}
    )
    refreshed = await product.users("POST", "/refresh", json={"refreshToken": member.refresh})
    for token, is_verified in ((member.access, False), (refreshed.json()["accessToken"], True)):
        claims = json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))
        assert claims["email_verified"] is is_verified
