"""The rules of the audience that need no database."""

from datetime import UTC, datetime, timedelta

import pytest
from msgspec.structs import replace

from services.contracts import addresses
from services.contracts.errors import InvalidError
from services.contracts.teams import Grant, Permission
from services.ticketing.audience.domain import address_lists, contacts
from services.ticketing.audience.domain.contacts import ConsentRecord, Contact, Suppression
from services.ticketing.guest_checkout.application.secrets import GuestSecrets

NOW = datetime(2026, 5, 1, tzinfo=UTC)
CONTACT = Contact(id="id", organization_id="club", email="a@b.it", language="en", created_at=NOW)


@pytest.mark.parametrize(
    "text",
    [
        "Ada@Example.com\r\n\r\nbob@example.com\nada@example.com\n",
        '\ufeffName;E-Mail;Referrer\n"L; Ada";ada@example.com;x@y.it\nBob;bob@example.com;',
        "Ada\tada@example.com\nBob\tbob@example.com",
        "Ada Lovelace <ada@example.com>\nbob@example.com,",
    ],
)
def test_parse_reads_one_address_from_each_row(text: str) -> None:
    assert address_lists.parse(text) == (["ada@example.com", "bob@example.com"], 0)


@pytest.mark.parametrize(
    "row",
    [
        "bob",
        "bob@",
        "a@example.com,b@example.com",
        "b\0@example.com",
        '<"b"@example.com>',
        "b(c)@example.com",
        "b@example.com.",
        "b@\uff45_x.com",
    ],
)
def test_parse_names_the_invalid_line(row: str) -> None:
    with pytest.raises(InvalidError, match="text: line 2:"):
        address_lists.parse(f"ada@example.com\n{row}")


@pytest.mark.parametrize("text", ["", "email", "a@example.com\nb@example.com"])
def test_parse_rejects_empty_and_long_lists(text: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(address_lists, "MAX_ADDRESSES", 1)
    with pytest.raises(InvalidError, match="expected 1 to 1"):
        address_lists.parse(text)


def test_confirmed_consent_lifts_only_an_earlier_suppression() -> None:
    consent = ConsentRecord(at=NOW, action="subscribed", source="checkout", is_confirmed=True)
    for seconds, is_blocked in ((-1, False), (1, True)):
        suppression = Suppression(id="id", reason="link", at=NOW + timedelta(seconds=seconds))
        assert contacts.is_blocked("id", consent, [suppression]) == is_blocked


def test_unsubscribed_contact_loses_its_visits_and_expires() -> None:
    consent = ConsentRecord(at=NOW, action="subscribed", source="import")
    contact = replace(CONTACT, bought_event_ids=("event",)).with_record(consent)
    ended = contact.with_record(ConsentRecord(at=NOW, action="unsubscribed", source="link"))
    assert (ended.bought_event_ids, ended.erase_at) == ((), NOW + contacts.EVIDENCE_RETENTION)
    assert ended.with_record(consent).erase_at is None


def test_manager_who_is_limited_to_events_lacks_the_permission() -> None:
    assert Permission.MANAGE_AUDIENCE in Grant("manager").permissions
    assert Permission.MANAGE_AUDIENCE not in Grant("manager", frozenset({"event"})).permissions


def test_record_has_a_bound_and_ignores_a_typed_repeat_of_a_proven_address() -> None:
    typed = ConsentRecord(at=NOW, action="subscribed", source="checkout")
    proven = ConsentRecord(at=NOW, action="subscribed", source="checkout", is_confirmed=True)
    ended = ConsentRecord(at=NOW, action="unsubscribed", source="link")

    def accepts(records: tuple[ConsentRecord, ...], consent: ConsentRecord) -> bool:
        return replace(CONTACT, records=records).accepts(consent)

    assert accepts((typed,) * contacts.MAX_CONSENTS, proven)
    assert not accepts((typed,) * contacts.MAX_CONSENTS, typed)
    assert not accepts((proven,) * contacts.MAX_CONSENTS, proven)
    assert not accepts((proven,), typed)
    assert not accepts((proven, ended) * (contacts.MAX_RECORDS // 2), proven)


@pytest.mark.parametrize(
    ("spelling", "sent"),
    [
        ("a.b+c@example.com", "a.b+c@example.com"),
        ("X@\uff25xample.COM", "x@example.com"),
        ("x@exa\u00admple\u3002com\u3002", "x@example.com"),
        ("x@exämple.com", "x@xn--exmple-cua.com"),
        ("x@exa\u0308mple.com", "x@xn--exmple-cua.com"),
    ],
)
def test_spellings_of_an_address_share_their_limits(spelling: str, sent: str) -> None:
    secrets = GuestSecrets(lambda: "key")
    assert addresses.canonical(spelling) == sent
    assert secrets.mailbox_id(spelling) == secrets.mailbox_id(sent)


@pytest.mark.parametrize(
    ("header", "staying", "leaving"),
    [
        ("Email Address,Status\n", "subscribed", "unsubscribed"),
        ("Email Address,Status\n", "", "Cleaned"),
        ("email,Email Marketing Consent\n", "SUBSCRIBED", "NEVER_SUBSCRIBED"),
        ("email,UNSUB_TIME\n", "", "2026-05-01 10:00"),
        ("email,EMAIL_BLACKLISTED\n", "No", "Yes"),
        ("email,Accepts Email Marketing\n", "yes", "no"),
        ("email,Name,SMS status,Status\n", "Junk,unsubscribed,active", "Bob,,bounced"),
        ("", "Ada", "bounced"),
    ],
)
def test_parse_skips_rows_marked_as_unsubscribed(header: str, staying: str, leaving: str) -> None:
    text = f"{header}a@example.com,{staying}\nb@example.com,{leaving}\nB@example.com,{staying}"
    assert address_lists.parse(text) == (["a@example.com"], 1)
