"""The review queue's links to suspended and indebted accounts."""

import uuid
from typing import Any

from client import Person
from in_process.backend import Backend
from moderation.steps import body_of, register_with_address
from services.ticketing.accounting.domain import identities
from services.ticketing.accounting.domain.sellers import user_digest
from ticketing.accounting.test_api import DETAILS


async def submit(backend: Backend, club: Person, **fields: str) -> None:
    unique = uuid.uuid4().hex
    details = DETAILS | {"legalName": unique, "email": f"{unique}@example.org", "vatNumber": ""}
    path = f"/organizations/{club.id}/seller"
    headers = await backend.stepped_up(club)
    body_of(await backend.ticketing("PUT", path, json=details | fields, headers=headers))
    body_of(await backend.ticketing("POST", f"{path}/verification", headers=club.auth))


async def test_review_lists_suspended_and_indebted_accounts_even_after_their_deletion(
    backend: Backend,
) -> None:
    admin = await backend.administrator()
    suspended, debtor, honest = [await backend.register("organization") for _ in range(3)]
    local_part, _, domain = suspended.email.partition("@")
    alias = f"{local_part[0]}.{local_part[1:]}+new@{domain}"
    applicant = await register_with_address(backend, alias)
    await backend.drain()
    for club in (debtor, honest):
        await submit(backend, club, vatNumber="IT00743110157")
    await submit(backend, applicant, vatNumber="00743110157")
    sellers = backend.databases["ticketing"]["sellers"]
    (bank_key,) = identities.bank_keys([uuid.uuid4().hex])
    repository = backend.dependency("ticketing", "verifications").sellers
    await repository.save((await repository.find_by_user(applicant.id)).with_bank_keys([bank_key]))
    debt = {"debts": {"EUR": 1250}, "identityKeys": [bank_key]}
    await sellers.update_one({"userId": debtor.id}, {"$set": debt})
    await backend.restrict("profile", suspended.id, "suspend")

    async def links() -> dict[bool, Any]:
        path = f"/admin/verifications?organizerId={applicant.id}"
        (review,) = body_of(await backend.ticketing("GET", path, headers=admin.auth))["items"]
        assert len(review["linkedAccounts"]) == 2
        return {link["isSuspended"]: link for link in review["linkedAccounts"]}

    before = await links()
    assert (before[True]["userId"], before[True]["matches"]) == (suspended.id, ["mailbox"])
    assert before[False]["matches"] == ["vat-number", "bank-account"]
    assert before[False]["debts"] == [{"amount": 12.5, "currency": "EUR"}]

    for club in (suspended, honest):
        (
            await backend.users("DELETE", f"/{club.id}", headers=await backend.stepped_up(club))
        ).raise_for_status()
    await backend.drain()
    assert (await links())[True] == {"isSuspended": True, "debts": [], "matches": ["mailbox"]}
    erased = await sellers.find_one({"deletedUserDigest": user_digest(honest.id)})
    assert erased is not None
    assert not erased.get("linkKeys")
    await sellers.update_one({"userId": debtor.id}, {"$unset": {"debts": ""}})
