"""Credentials that were replaced after the target stay invalid after a restore."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import timedelta
from unittest.mock import AsyncMock

from msgspec.structs import replace

from eventonight_operator.backup import revocations
from services.events.storage.calendar_secrets import MongoCalendarSecrets
from services.kit.restore_hooks import Hook, Restore
from services.kit.restored_database import RestoredDatabase
from services.kit.runtime.clock import utc_now
from services.kit.storage import shared_key
from services.kit.storage.mongo import Mongo
from services.kit.storage.revocations import RESTORED
from services.ticketing.tickets.storage.keys import TicketKeys
from services.ticketing.tickets.storage.revoked_codes import RevokedTicketCodes
from services.users.application.api_keys.models import ApiKey
from services.users.application.team_models import Access, Invitation
from services.users.storage.api_keys import API_KEYS, MongoApiKeys
from services.users.storage.teams import MongoTeams
from ticketing.order_management import test_reissues

ticket = test_reissues.ticket


@asynccontextmanager
async def after_target(database: Mongo, collection: str, hook: Hook) -> AsyncIterator[None]:
    """Undo the block's changes to a collection, restore the log, and run the hook twice."""
    rows = await database[collection].find().to_list()
    yield
    databases = {"service": database.database}
    log = await revocations.updated({}, databases, since=utc_now() - timedelta(days=1))
    for row in rows:
        await database[collection].replace_one({"_id": row["_id"]}, row, upsert=True)
    # A restore starts with an empty log, but other tests share this database.
    await database[RESTORED].delete_many({})
    await revocations.restore(log, databases)
    for _ in range(2):
        await hook(Restore(id="restore", target=utc_now()), AsyncMock())


async def test_replaced_and_revoked_calendar_urls_stay_invalid(database: Mongo) -> None:
    calendars = MongoCalendarSecrets(database)
    names = ("replaced", "revoked", "unchanged")
    for name in names:
        await calendars.put(name, f"earlier {name}")
        await calendars.put(name, name)
    async with after_target(database, "calendar_secrets", calendars.reapply_revocations):
        await calendars.put("replaced", "new")
        await calendars.delete("revoked")
    assert [await calendars.owner(name) for name in names] == [None, None, "unchanged"]


async def test_only_replaced_signing_key_gets_a_new_seed(database: Mongo) -> None:
    await TicketKeys(database, clock=lambda: utc_now() - timedelta(days=91)).prepare()
    keys = TicketKeys(database)
    await keys.prepare()
    before = keys.public_keys()
    async with after_target(database, "ticket_keys", RevokedTicketCodes(database, keys).reapply):
        await database["ticket_keys"].update_one({"_id": "1"}, {"$set": {"seed": "ab" * 32}})
        await TicketKeys(database).prepare()
    assert keys.public_keys()["1"] != before["1"]
    assert keys.public_keys()["2"] == before["2"]


async def test_replaced_shared_key_stays_invalid(database: Mongo) -> None:
    key = shared_key.SharedKey(database, "links")
    await key.prepare()
    leaked = key()

    async def begin_recovery(restore: Restore, _: object) -> None:
        await RestoredDatabase(database, {}).begin_attempt(restore.id, ())

    async with after_target(database, shared_key.COLLECTION, begin_recovery):
        await shared_key.replace_all(database)
    await key.prepare()
    assert key() != leaked
    assert key.original() == leaked


async def test_only_newest_reissued_code_is_accepted(ticket: test_reissues.SoldTicket) -> None:
    database = ticket.sale.backend.databases["ticketing"]
    leaked = []
    async with after_target(
        database, "orders", RevokedTicketCodes(database, TicketKeys(database)).reapply
    ):
        for generation in range(2):
            leaked.append((await ticket.get())["code"])
            await ticket.reissue(generation)
        newest = (await ticket.get())["code"]
    for code in leaked:
        assert (await ticket.scan(code))["rejectionReason"] == "replaced"
    await ticket.scan(newest)
    assert (await ticket.get())["status"]["value"] == "USED"


async def test_code_from_a_reissue_that_no_backup_has_is_not_issued_again(
    ticket: test_reissues.SoldTicket,
) -> None:
    database = ticket.sale.backend.databases["ticketing"]
    revoked_codes = RevokedTicketCodes(database, TicketKeys(database))
    async with after_target(database, "orders", revoked_codes.skip_lost_generations):
        await ticket.reissue(0)
        lost = (await ticket.get())["code"]
    async with after_target(database, "orders", revoked_codes.reapply):
        await ticket.reissue(0)
        newest = (await ticket.get())["code"]
    assert (await ticket.get())["code"] == newest != lost
    assert (await ticket.scan(lost))["rejectionReason"] == "replaced"


async def test_removed_and_demoted_team_members_lose_their_access(database: Mongo) -> None:
    teams = MongoTeams(database)
    removed, demoted, unchanged = [
        await teams.add_member("club", name, Access("owner")) for name in "abc"
    ]
    async with after_target(database, "team_members", teams.reapply_revocations):
        await teams.remove_member(removed)
        await teams.set_access(demoted, Access("scanner"))
    assert [member.id for member in await teams.members("club")] == [unchanged.id]


async def test_revoked_api_key_stays_invalid(database: Mongo) -> None:
    keys = MongoApiKeys(database)
    for name in ("revoked", "unchanged"):
        key = ApiKey(
            id=name,
            organization_id="club",
            name=name,
            hint="",
            permissions=(),
            event_ids=None,
            requests_per_minute=1,
            created_by="club",
            has_second_factor=False,
            has_verified_email=True,
            created_at=utc_now(),
            expires_at=utc_now() + timedelta(days=1),
        )
        await keys.add(key, f"digest of {name}")
    async with after_target(database, API_KEYS, keys.reapply_revocations):
        await keys.revoke("revoked")
    assert await keys.by_digest("digest of revoked") is None
    assert await keys.by_digest("digest of unchanged") is not None


async def test_revoked_team_invitation_stays_invalid(database: Mongo) -> None:
    teams = MongoTeams(database)
    revoked = Invitation(
        id="revoked",
        organization_id="club",
        email="a@example.com",
        language="en",
        access=Access("owner"),
        invited_by="club",
        created_at=utc_now(),
        expires_at=utc_now() + timedelta(days=1),
    )
    await teams.add_invitation(revoked)
    await teams.add_invitation(replace(revoked, id="pending"))
    async with after_target(database, "team_invitations", teams.reapply_revocations):
        await teams.remove_invitation(revoked)
    assert [invitation.id for invitation in await teams.invitations("club")] == ["pending"]
