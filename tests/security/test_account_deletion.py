"""Without step-up, an account is closed first, and its deletion can be cancelled by email."""

from dataclasses import replace
from datetime import timedelta

from client import Person
from in_process.backend import Backend
from security.steps import keycloak_account, notice_email, object_to, sign_in
from services.contracts.security import NoticeKind
from services.kit.restore_hooks import Finding, Restore
from services.kit.runtime.clock import utc_now
from services.kit.storage import revocations
from services.users.storage.accounts import COLLECTION as PROFILES
from services.users.storage.security_notices import COLLECTION as NOTICES
from teams.steps import join, verified


async def delete_with_token(backend: Backend, person: Person) -> int:
    return (await backend.users("DELETE", f"/{person.id}", headers=person.auth)).status_code


async def exists_after(backend: Backend, person: Person, days: int) -> bool:
    """Run the deletions that are due in some days, and return whether the profile is left."""
    later = utc_now() + timedelta(days=days)
    deletions = replace(backend.dependency("users", "deletion_requests"), clock=lambda: later)
    while await deletions.delete_next():
        pass
    return await backend.databases["users"][PROFILES].find_one({"_id": person.id}) is not None


async def test_deletion_without_step_up_closes_the_account_and_erases_it_later(
    backend: Backend,
) -> None:
    member = await backend.register()
    assert await delete_with_token(backend, member) == 204
    assert keycloak_account(backend, member).sessions == []
    assert (await backend.users("GET", f"/{member.id}")).status_code == 404
    search = await backend.users("GET", "/search", params={"prefix": member.username})
    assert search.json()["data"] == []
    assert (await sign_in(backend, member)).status_code == 401
    assert await delete_with_token(backend, member) == 404

    assert await exists_after(backend, member, days=7)
    assert not await exists_after(backend, member, days=8)
    assert await backend.dependency("users", "contacts").accounts.find_by_user_id(member.id) is None


async def test_owner_cancels_the_deletion_that_a_stolen_token_requested(backend: Backend) -> None:
    club = await verified(backend, "organization")
    owner = await join(backend, club, "owner")
    await delete_with_token(backend, club)
    await object_to(backend, await notice_email(backend, owner, NoticeKind.DELETION_SCHEDULED))
    await backend.drain()
    assert (await sign_in(backend, club)).is_success
    assert (await backend.users("GET", f"/{club.id}")).is_success
    assert await exists_after(backend, club, days=8)


async def test_objection_counts_while_its_message_is_undelivered(backend: Backend) -> None:
    member = await backend.register()
    await delete_with_token(backend, member)
    objected = {"$set": {"objectedAt": utc_now()}}
    await backend.databases["users"][NOTICES].update_one({"accountId": member.id}, objected)
    assert await exists_after(backend, member, days=8)


async def test_restore_repeats_an_objection_from_after_its_target(backend: Backend) -> None:
    member = await backend.register()
    database = backend.databases["users"]
    await delete_with_token(backend, member)
    backup = {
        PROFILES: await database[PROFILES].find_one({"_id": member.id}),
        NOTICES: await database[NOTICES].find_one({"accountId": member.id}),
    }
    await object_to(backend, await notice_email(backend, member, NoticeKind.DELETION_SCHEDULED))
    await backend.drain()
    for collection, row in backup.items():
        assert row is not None
        await database[collection].replace_one({"_id": row["_id"]}, row)
    log = await database[revocations.COLLECTION].find().to_list()
    await database[revocations.RESTORED].insert_many(log)
    findings: list[Finding] = []

    async def report(finding: Finding) -> None:
        findings.append(finding)

    notices = backend.dependency("users", "security_notices")
    await notices.reapply_objections(Restore(id="restore", target=utc_now()), report)
    await backend.drain()
    assert [finding.subject for finding in findings] == [member.id]
    assert (await sign_in(backend, member)).is_success


async def test_deletion_with_step_up_is_immediate_and_owners_are_emailed(backend: Backend) -> None:
    club = await verified(backend, "organization")
    owner = await join(backend, club, "owner")
    assert "/receipts/" in (await backend.delete_account(club)).headers["Location"]
    assert not await exists_after(backend, club, days=0)
    email = await notice_email(backend, owner, NoticeKind.ORGANIZATION_DELETED)
    assert club.username in email["subject"]
