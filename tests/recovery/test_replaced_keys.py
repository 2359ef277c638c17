"""Tests for replacing the services' keys after a leak."""

from services.kit.storage import shared_key
from services.kit.storage.mongo import Mongo
from services.kit.storage.shared_key import SharedKey
from services.ticketing.guest_checkout.application.secrets import GuestSecrets
from services.ticketing.tickets.storage.keys import TicketKeys
from services.users.application.moderation.digests import Digests


async def test_replacement_invalidates_tokens_and_keeps_stored_hashes(database: Mongo) -> None:
    key = SharedKey(database, "leaked")
    identity = SharedKey(database, shared_key.IDENTITY)
    await key.prepare()
    await identity.prepare()
    guests = GuestSecrets(key, key.original)
    digests = Digests(key, key.original)
    hashes = (guests.mailbox_id("a@example.com"), digests.address("a@example.com"))
    for _ in range(2):
        token = guests.order_token("order", 0)
        codes = [guests.code(str(number)) for number in range(10)]
        step_up_code = digests.step_up_code("code")
        assert "leaked" in await shared_key.replace_all(database)
        await key.prepare()
        assert guests.link(token) is None
        assert [guests.code(str(number)) for number in range(10)] != codes
        assert digests.step_up_code("code") != step_up_code
        assert (guests.mailbox_id("a@example.com"), digests.address("a@example.com")) == hashes
    assert await identity.stored() == identity()


async def test_replacing_ticket_keys_changes_public_keys_and_short_codes(database: Mongo) -> None:
    keys = TicketKeys(database)
    await keys.prepare()
    leaked = keys.public_keys()
    short_code = keys.short_code("ticket", 0)
    assert await TicketKeys(database).replace_all() == list(leaked)
    await keys.prepare()
    assert not set(leaked.values()) & set(keys.public_keys().values())
    assert keys.short_code("ticket", 0) != short_code
