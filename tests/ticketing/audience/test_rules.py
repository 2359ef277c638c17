"""The rules of the audience that need no database."""

from datetime import UTC, datetime, timedelta

import pytest
from msgspec.structs import replace

from services.contracts import addresses
from services.contracts.teams import Grant, Permission
from services.ticketing.audience.domain import contacts
from services.ticketing.audience.domain.contacts import ConsentRecord, Contact, Suppression
from services.ticketing.guest_checkout.application.secrets import GuestSecrets

NOW = datetime(2026, 5, 1, tzinfo=UTC)
CONTACT = Contact(id="id", organization_id="club", email="a@b.it", language="en", created_at=NOW)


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
