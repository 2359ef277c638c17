"""Mails: when they are due, what they say, and that each is sent once, by a real mail server."""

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
from typing import Any

import pytest

from client import Client, eventually
from fakes import Clock
from hostile.keycloak_admin import Keycloak
from local.portal.mailbox import Mail, Mailbox
from notifications.fakes import Sockets
from servers import free_port
from services.contracts.contact import Contact
from services.contracts.errors import NotFoundError, UnavailableError
from services.kit.storage.mongo import Mongo
from services.notifications.application import wording
from services.notifications.application.deliveries import MAX_ITEMS, MAX_TRIES
from services.notifications.application.mails import MailUseCases
from services.notifications.application.wording import Item
from services.notifications.domain import (
    Event,
    Interest,
    ListedKind,
    Preferences,
    QuietHours,
    notification,
)
from services.notifications.gateways.smtp import MailSettings, SmtpMailer
from services.notifications.http.mails import SignedUnsubscriptions
from services.notifications.storage.channels import MongoRecipients
from services.notifications.storage.notifications import MongoNotifications
from services.notifications.storage.stores import INDEXES, stores
from stand_ins.authority import Authority
from stand_ins.mail_server import LOGIN, mail_server

pytestmark = pytest.mark.shared_database

LANGUAGES = ("en", "it", "de", "es", "fr")
NIGHT = Event(
    status="PUBLISHED",
    name="Notte & <b>",
    date="2026-05-02T20:00:00",
    location_name="Teatro",
    time_zone="Europe/Rome",
)


@pytest.mark.parametrize("kind", sorted(wording.LINES))
def test_every_kind_is_said_in_every_language(kind: ListedKind) -> None:
    names = {"userName": "Ada", "followerName": "Ada", "creatorName": "Ada"}
    item = Item("i", kind, {**names, "organizationName": "Ada"}, NIGHT)
    said = {language: wording.line(item, language) for language in LANGUAGES}
    assert len(set(said.values())) == len(LANGUAGES)
    for text in said.values():
        assert "Ada" in text or "Notte" in text or kind == "follow-suggestion"
        assert "{" not in text
        assert "2026, 22:00 CEST" in text or "20:00" not in text


def test_the_outcome_of_a_dispute_is_said_in_every_language() -> None:
    told = [{}, {"outcome": "won"}, {"outcome": "lost"}]
    items = [Item("i", "payment-disputed", metadata, NIGHT) for metadata in told]
    said = {wording.line(item, language) for item in items for language in LANGUAGES}
    assert len(said) == len(items) * len(LANGUAGES)
    assert all("Notte" in text for text in said)


class Contacts:
    """Knows some addresses."""

    def __init__(self) -> None:
        self.known = {"anna": Contact("anna@example.com", is_verified=True, language="it")}

    async def get(self, user_id: str) -> Contact:
        if user_id not in self.known:
            raise NotFoundError("no such user")
        return self.known[user_id]


def mailer(port: int, **login: str) -> SmtpMailer:
    settings: Any = MailSettings(
        port=1,
        host="x",
        amqp_url="amqp://x",
        keycloak_url="http://x",
        token_issuer="http://x",
        client_id="x",
        client_secret="x",
        mongo_url="mongodb://x",
        smtp_host="127.0.0.1",
        smtp_port=port,
        mail_sender="notte@example.com",
        mail_sender_name="EvenToNight",
        **login,  # type: ignore[arg-type]
    )
    return SmtpMailer(settings)


class Post:
    """Two replicas that send mails, and the server that takes them."""

    def __init__(self, database: Mongo, folder: Path) -> None:
        self.clock = Clock()
        self.contacts = Contacts()
        self.database = database
        self.stored = MongoNotifications(database, clock=self.clock)
        self.mailbox = Mailbox(folder)
        self.port = free_port()
        one = MailUseCases(
            **{**stores(database), "notifications": self.stored},  # type: ignore[arg-type]
            live=Sockets(),
            transaction=database.transaction,
            clock=self.clock,
            app="http://localhost/",
            recipients=MongoRecipients(database, "mail", clock=self.clock),
            contacts=self.contacts,
            mailer=mailer(self.port),
            unsubscriptions=SignedUnsubscriptions("http://n.localhost", lambda: "key"),
        )
        self.replicas = one, replace(one)

    async def tell(self, kind: ListedKind, *about: str, user_id: str = "anna", **more: str) -> None:
        metadata = {"eventId": about[-1], "eventName": "Notte", "date": NIGHT.date, **more}
        news = notification(kind, user_id, metadata, about, self.clock(), "".join(more))
        await self.database.transaction(lambda: self.stored.append([news]))

    async def send(self, **later: float) -> list[Mail]:
        """Send what is due after a while, by all replicas at once, and return all mails so far."""
        self.clock.advance(**later)
        while any(await asyncio.gather(*(one.send_next() for one in self.replicas * 3))):
            pass
        return self.mailbox.newest()


@pytest.fixture
async def post(database: Mongo, tmp_path: Path) -> AsyncIterator[Post]:
    await database.ensure_indexes(INDEXES)
    opened = Post(database, tmp_path)
    await stores(database)["events"].put("e", NIGHT, 1)
    loop = asyncio.get_running_loop()
    server = await loop.create_server(opened.mailbox.smtp, "127.0.0.1", opened.port)
    yield opened
    server.close()


async def test_news_is_mailed_once_and_together(post: Post) -> None:
    await post.tell("reminder", "e")
    assert await post.send(minutes=4) == []
    await post.tell("event-changed", "e")
    (mail,) = await post.send(minutes=2)
    assert (mail.to, mail.subject) == ("anna@example.com", "Ci sono 2 novità per te")
    assert "Notte & <b> sta per iniziare: 2 maggio 2026, 22:00 CEST, Teatro" in mail.text
    assert "<li>Notte &amp; &lt;b&gt; è cambiato" in mail.html
    assert len(await post.send(days=1)) == 1
    await post.tell("event-cancelled", "e")
    assert len(await post.send(minutes=6)) == 2


async def test_quiet_hours_count_for_what_was_due_before_they_were_set(post: Post) -> None:
    await post.tell("event-cancelled", "e")
    hour = post.clock().hour
    await post.stored.prefer("anna", Preferences(quiet_hours=QuietHours(hour, (hour + 3) % 24)))
    assert await post.send(minutes=6) == []
    assert await post.send(hours=1) == []
    assert len(await post.send(hours=2)) == 1


@pytest.mark.parametrize("is_set_first", [True, False])
async def test_what_waits_for_quiet_hours_goes_when_they_are_lifted(
    post: Post, *, is_set_first: bool
) -> None:
    hour = post.clock().hour
    quiet = Preferences(quiet_hours=QuietHours(hour, (hour + 8) % 24))
    await post.stored.prefer("anna", quiet if is_set_first else Preferences())
    await post.tell("event-cancelled", "e")
    await post.stored.prefer("anna", quiet)
    assert await post.send(hours=1) == []
    await post.stored.prefer("anna", Preferences())
    assert len(await post.send(minutes=15)) == 1
    assert len(await post.send(days=1)) == 1


async def test_a_cancellation_is_mailed_however_many_likes_follow_it(post: Post) -> None:
    await post.stored.prefer("anna", Preferences(mailed=frozenset({"event-cancelled", "like"})))
    await post.tell("event-cancelled", "e")
    for number in range(30):
        await post.tell("like", f"user {number}", "e")
    (mail,) = await post.send(minutes=6)
    lines = [line for line in mail.text.splitlines() if line.startswith("- ")]
    assert (mail.subject, len(lines), lines[-1]) == ("Ci sono 31 novità per te", 20, "- e altre 12")
    assert "annullato" in lines[0]


async def test_what_is_read_or_not_true_any_more_is_not_mailed(post: Post) -> None:
    await post.tell("event-cancelled", "e")
    await post.stored.mark_read("anna", newest=9)
    assert await post.send(minutes=6) == []
    await post.tell("reminder", "e")
    await stores(post.database)["events"].put("e", Event(status="CANCELLED"), 2)
    assert await post.send(minutes=6) == []
    await post.tell("event-changed", "gone")
    assert await post.send(minutes=6) == []


async def test_nobody_is_reminded_of_a_night_that_was_moved_meanwhile(post: Post) -> None:
    await post.tell("reminder", "e")
    await stores(post.database)["events"].put("e", Event(date="2027-01-05T20:00:00"), 2)
    assert await post.send(minutes=6) == []


async def test_nothing_is_mailed_of_somebody_who_was_blocked_meanwhile(post: Post) -> None:
    await post.stored.prefer("anna", Preferences(mailed=frozenset({"new_event"})))
    await stores(post.database)["blocks"].set_block("anna", "club", 1, active=True)
    for mails, organization in enumerate(("club", "band")):
        await post.tell("new_event", organization, "e")
        assert len(await post.send(minutes=30)) == mails


@pytest.mark.parametrize("kind", ["like", "follow"])
async def test_what_is_taken_back_in_time_is_not_mailed(post: Post, kind: ListedKind) -> None:
    await post.stored.prefer("anna", Preferences(mailed=frozenset({kind})))
    interests = stores(post.database)["interests"]
    subject = "e" if kind == "like" else "anna"
    metadata = {"userId": "bruno", "eventId": "e", "followerId": "bruno"}
    for user_id, active in (("bruno", False), ("carla", True)):
        told = metadata | {"userId": user_id, "followerId": user_id}
        news = notification(kind, "anna", told, (user_id,), post.clock())
        await post.database.transaction(partial(post.stored.append, [news]))
        interest = Interest(user_id=user_id, subject_id=subject, active=active)
        await interests.put(f"{user_id}:{subject}", interest, 1)
        assert len(await post.send(minutes=30)) == active


async def test_what_happened_while_mails_were_off_is_not_mailed_later(post: Post) -> None:
    await post.stored.prefer("anna", Preferences(mailed=frozenset()))
    await post.tell("event-cancelled", "e")
    await post.stored.prefer("anna", Preferences())
    await post.tell("reminder", "e")
    (mail,) = await post.send(minutes=6)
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
async def test_after_a_refund_only_what_still_concerns_the_buyer_is_mailed(
    post: Post, *, kind: ListedKind, is_liked: bool, mails: int
) -> None:
    await post.stored.prefer("anna", Preferences(mailed=frozenset({kind})))
    await post.tell(kind, "e", orderId="o")
    for key, active in (("anna:e:o", False), ("anna:e", is_liked)):
        interest = Interest(user_id="anna", subject_id="e", active=active)
        await stores(post.database)["interests"].put(key, interest, 1)
    assert len(await post.send(minutes=6)) == mails


async def test_of_a_dispute_that_is_decided_only_the_outcome_is_mailed(post: Post) -> None:
    await post.stored.prefer("anna", Preferences(mailed=frozenset({"payment-disputed"})))
    await post.tell("payment-disputed", "e", disputeId="another")
    await post.tell("payment-disputed", "e")
    await post.tell("payment-disputed", "e", outcome="won")
    (mail,) = await post.send(minutes=6)
    won = Item("i", "payment-disputed", {"eventName": NIGHT.name, "outcome": "won"}, NIGHT)
    assert wording.line(won, "it") in mail.text
    assert mail.subject == "Ci sono 2 novità per te"


async def test_a_week_of_news_is_one_digest_a_day_on_any_number_of_replicas(post: Post) -> None:
    await post.stored.prefer("anna", Preferences(daily=True, mailed=frozenset({"tickets-sold"})))
    sent: list[datetime] = []
    for turn in range(7 * 8):
        await post.tell("tickets-sold", f"order {turn}", "e")
        mails = await post.send(hours=3)
        sent += [post.clock()] * (len(mails) - len(sent))
    assert sent == [sent[0] + timedelta(days=day) for day in range(7)]


@pytest.mark.parametrize("kind", ["friend-goes", "order-confirmed"])
async def test_no_mail_invites_to_a_cancelled_night(post: Post, kind: ListedKind) -> None:
    await post.stored.prefer("anna", Preferences(mailed=frozenset({kind})))
    await post.tell(kind, "first", "e")
    assert len(await post.send(minutes=6)) == 1
    await post.tell(kind, "second", "e")
    await stores(post.database)["events"].put("e", Event(status="CANCELLED"), 2)
    assert len(await post.send(hours=1)) == 1


async def test_a_cancellation_has_the_date_of_a_night_that_was_deleted_since(post: Post) -> None:
    await post.tell("event-cancelled", "gone", timeZone="Europe/Rome")
    (mail,) = await post.send(minutes=6)
    assert "Notte, 2 maggio 2026, 22:00 CEST, è annullato" in mail.text


async def test_a_change_names_the_end_too(post: Post) -> None:
    await stores(post.database)["events"].put("e", Event(end_date="2026-05-03T02:00:00"), 2)
    await post.tell("event-changed", "e")
    (mail,) = await post.send(minutes=6)
    assert "22:00 CEST - 3 maggio 2026, 04:00 CEST" in mail.text


async def test_a_crowd_of_sales_hides_no_dispute_before_it(post: Post) -> None:
    mailed: frozenset[ListedKind] = frozenset({"payment-disputed", "tickets-sold"})
    await post.stored.prefer("anna", Preferences(mailed=mailed))
    await post.tell("payment-disputed", "e")
    for order in range(MAX_ITEMS):
        await post.tell("tickets-sold", f"order {order}", "e")
    (mail,) = await post.send(minutes=6)
    disputed = Item("i", "payment-disputed", {"eventName": NIGHT.name}, NIGHT)
    assert wording.line(disputed, "it") in mail.text


async def test_what_is_withdrawn_is_neither_listed_nor_mailed(post: Post) -> None:
    await post.stored.prefer("anna", Preferences(mailed=frozenset({"review-answered"})))
    for event_id in ("e", "other"):
        await post.tell("review-answered", "club", event_id)
    await post.stored.withdraw("review-answered", "club", "e", user_id="bruno")
    assert await post.stored.count("anna", "v2") == 2
    await post.stored.withdraw("review-answered", "e", user_id="anna")
    (left,) = await post.stored.before("anna", None, 9)
    assert left.metadata["eventId"] == "other"
    await post.stored.withdraw("review-answered", "club")
    assert await post.send(minutes=6) == []


async def test_nobody_is_written_to_whose_address_is_not_theirs(post: Post) -> None:
    post.contacts.known["bruno"] = Contact("x@example.com", is_verified=False, language="en")
    for user_id in ("bruno", "who left"):
        await post.tell("reminder", "e", user_id=user_id)
    assert await post.send(minutes=6) == []


async def test_a_mail_server_that_is_away_gets_the_mail_later_and_not_for_ever(post: Post) -> None:
    serving = post.port
    settings = post.replicas[0].mailer
    settings._port = free_port()  # type: ignore[attr-defined]
    await post.tell("reminder", "e")
    for _ in range(3):
        assert await post.send(minutes=16) == []
    settings._port = serving  # type: ignore[attr-defined]
    assert len(await post.send(minutes=16)) == 1
    settings._port = free_port()  # type: ignore[attr-defined]
    await post.tell("event-changed", "e")
    for _ in range(MAX_TRIES + 1):
        await post.send(minutes=16)
    settings._port = serving  # type: ignore[attr-defined]
    assert len(await post.send(days=1)) == 1


@pytest.mark.parametrize("encryption", ["StartTLS", "TLS"])
async def test_a_server_outside_gets_mails_by_a_login_that_nobody_reads(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, encryption: str
) -> None:
    authority = Authority(tmp_path)
    words = wording.Words("Notte", "text", "<p>text</p>")
    is_at_once = encryption == "TLS"
    async with mail_server(authority.certificate(), from_the_first_byte=is_at_once) as server:
        port, taken = server
        given = {"smtp_encryption": encryption, "smtp_username": LOGIN[0]}
        right = mailer(port, **given, smtp_password=LOGIN[1])
        with pytest.raises(UnavailableError):  # nobody vouches for its certificate
            await right.send("anna@example.com", words, stop="http://n.localhost/stop")
        monkeypatch.setenv("SSL_CERT_FILE", str(authority.file))
        wrong = mailer(port, **given, smtp_password="x")
        with pytest.raises(UnavailableError):
            await wrong.send("anna@example.com", words, stop="http://n.localhost/stop")
        assert not taken
        assert await right.send("anna@example.com", words, stop="http://n.localhost/stop")
        assert [mail.rcpt_tos for mail in taken] == [["anna@example.com"]]


def test_headers_are_on_the_wire_as_they_are_meant() -> None:
    title = "=?utf-8?q?x=0D=0AReply-To:_e@example.com?="
    stop = f"https://n.localhost/{'t' * 120}"
    message = mailer(1)._message("anna@example.com", wording.Words(title, "text", "html"), stop)
    lines = message.as_bytes().decode().splitlines()
    assert f"List-Unsubscribe: <{stop}>" in lines
    assert not any(line.startswith("Reply-To") for line in lines)


def test_a_subject_keeps_its_spaces_wherever_it_is_folded() -> None:
    for length in range(1, 70):
        words = wording.Words(f"{'n' * length} al Théâtre Édouard è qui", "perché", "html")
        sent = mailer(1)._message("anna@example.com", words, "http://n.localhost").as_bytes()
        assert sent.isascii()
        assert email.message_from_bytes(sent, policy=email.policy.SMTP)["Subject"] == words.subject


async def test_a_server_of_ascii_takes_any_domain_and_is_not_asked_again_for_other_names() -> None:
    words = wording.Words("Notte", "text", "html")
    stop = "http://n.localhost/stop"
    async with mail_server() as (port, taken):
        sender = mailer(port, smtp_username=LOGIN[0], smtp_password=LOGIN[1])
        assert await sender.send("anna@straße.example", words, stop=stop)
        assert not await sender.send("zoë@example.com", words, stop=stop)
        assert [mail.rcpt_tos for mail in taken] == [["anna@xn--strae-oqa.example"]]


async def test_whoever_has_the_address_from_a_mail_ends_them(post: Post) -> None:
    await post.tell("reminder", "e")
    (mail,) = await post.send(minutes=6)
    found = re.search(r"http://n\.localhost/mails/(\S+)", mail.text)
    assert found is not None
    assert await post.replicas[0].unsubscribe(found[1]) == "it"
    await post.tell("event-changed", "e")
    assert len(await post.send(days=1)) == 1
    with pytest.raises(NotFoundError):
        await post.replicas[0].unsubscribe(found[1][:-4] + "AAAA")


async def test_the_product_mails_that_a_liked_night_is_cancelled(product: Client) -> None:
    organizer = await product.register("organization")
    member = await product.register()
    await product.known(organizer, member)
    keycloak = Keycloak(product, product.http)
    (found,) = await keycloak.call("GET", f"eventonight/users?exact=true&email={member.email}")
    path = f"eventonight/users/{found['id']}"
    account = await keycloak.call("GET", path)
    await keycloak.call("PUT", path, {**account, "emailVerified": True})
    title = f"Notte {member.username}"
    event_id = await product.create_event(organizer, title=title)

    async def liked() -> bool:
        path = f"/events/{event_id}/likes"
        body = {"userId": member.id}
        answer = await product.interactions("POST", path, json=body, headers=member.auth)
        return answer.is_success

    await eventually(liked)
    database = Mongo(product.servers.environment("notifications")["MONGO_URL"], service="test")

    async def interested() -> bool:
        return await database["interests"].find_one({"userId": member.id}) is not None

    await eventually(interested)
    await product.events("DELETE", f"/{event_id}", headers=organizer.auth)
    due = {"_id": member.id, "mail.at": {"$exists": True}}

    async def soon() -> bool:
        change = {"$set": {"mail.at": datetime.now(UTC)}}
        return (await database["readers"].update_one(due, change)).matched_count == 1

    await eventually(soon)

    async def mailed() -> bool:
        return any(title in one["subject"] for one in await product.mails(member.email))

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
