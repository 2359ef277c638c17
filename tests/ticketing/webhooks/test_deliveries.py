"""Retries, isolation, rotation and pauses of endpoints, and what a restore does to them."""

import asyncio
from dataclasses import replace
from datetime import timedelta
from typing import Any
from unittest.mock import AsyncMock

import pytest
from standardwebhooks import Webhook, WebhookVerificationError

from client import eventually
from in_process.backend import Backend
from recovery.test_revocations import after_target
from security.steps import notice_email
from services.contracts.phishing import without_links
from services.contracts.security import NoticeKind
from services.kit.restore_hooks import Restore
from services.kit.runtime.clock import utc_now
from services.ticketing.webhooks.application import management, sender
from services.ticketing.webhooks.application.recovery import WebhookRecovery
from services.ticketing.webhooks.domain import endpoints
from services.ticketing.webhooks.storage import deliveries, feeds
from services.ticketing.webhooks.storage.endpoints import COLLECTION as ENDPOINTS
from teams.steps import acting_for, join, verify_email
from ticketing.live_sale import LiveSale
from ticketing.webhooks.receiver import Hook, always, endpoint
from ticketing.webhooks.test_events import feed_items, free_order, read_feed

BODY = {"url": "https://hooks.invalid/", "types": ["order.confirmed"]}


@pytest.fixture
async def sale(backend: Backend) -> LiveSale:
    return await LiveSale.open(backend, price=0)


@pytest.fixture
def _manual_retries(monkeypatch: pytest.MonkeyPatch) -> None:
    """Allow one retry, which only `make_due` starts."""
    monkeypatch.setattr(endpoints, "RETRY_DELAYS", (timedelta(days=1),))
    monkeypatch.setattr(sender, "CLAIM_TIMEOUT", timedelta(days=1))
    monkeypatch.setattr("services.ticketing.webhooks.gateways.SEND_SECONDS", 600)


async def make_due(backend: Backend, hook: Hook) -> None:
    query = {"endpointId": hook.id, "status": "pending"}
    rows = backend.databases["ticketing"][deliveries.COLLECTION]
    await rows.update_many(query, {"$set": {"dueAt": utc_now()}})
    backend.dependency("ticketing", "webhook_endpoints").deliveries.poller.wake()


async def wait_until_held(backend: Backend, hook: Hook) -> None:
    rows = backend.databases["ticketing"][deliveries.COLLECTION]
    await eventually(lambda: rows.find_one({"endpointId": hook.id, "isHeld": True}), every=0.02)
    assert hook.requests == []


async def wait_for_status(hook: Hook, status: str) -> None:
    async def has_status() -> bool:
        return await hook.status() == status

    await eventually(has_status, every=0.02)


def test_retries_span_three_days() -> None:
    assert (
        timedelta(days=3) <= sum(endpoints.RETRY_DELAYS, timedelta()) < timedelta(days=3, hours=2)
    )


@pytest.mark.usefixtures("_manual_retries")
async def test_retried_confirmation_is_older_than_the_refund_that_overtook_it(
    backend: Backend,
) -> None:
    sale = await LiveSale.open(backend)
    async with endpoint(backend, sale.club, types=["order.confirmed", "order.refunded"]) as hook:
        hook.respond = always(500)
        order, _ = await sale.buy(await backend.register())
        (failed,) = await hook.logged(1)
        assert (failed["status"], failed["attempts"][0]["statusCode"]) == ("pending", 500)
        hook.respond = always(200)
        await sale.call("POST", f"/orders/{order['id']}/refund", ticketIds=order["ticketIds"])
        await hook.logged(2)
        await make_due(backend, hook)
        refunded, confirmed = await hook.events(2)
    assert (refunded["type"], confirmed) == ("order.refunded", failed["event"])
    assert confirmed["data"]["version"] < refunded["data"]["version"]


@pytest.mark.usefixtures("_manual_retries")
async def test_new_order_waits_for_neither_old_retries_nor_a_slow_endpoint(
    backend: Backend, sale: LiveSale
) -> None:
    async def hang(_: Any) -> int:
        return await asyncio.Future[int]()

    count = sender.WORKERS_PER_LANE + 1
    async with endpoint(backend, sale.club) as slow, endpoint(backend, sale.club) as hook:
        slow.respond = hang
        hook.respond = always(503)
        old_ids = [await free_order(sale) for _ in range(count)]
        await hook.logged(count)

        async def hang_on_old(event: Any) -> int:
            return await hang(event) if event["data"]["orderId"] in old_ids else 200

        async def is_saturated() -> bool:
            return len(hook.requests) == count + sender.WORKERS_PER_LANE

        hook.respond = hang_on_old
        await make_due(backend, hook)
        await eventually(is_saturated, every=0.01)
        order_id = await free_order(sale)
        assert [event["data"]["orderId"] for event in await hook.events(1)] == [order_id]
        assert len(slow.requests) == sender.WORKERS_PER_LANE


@pytest.mark.usefixtures("_manual_retries")
async def test_exhausted_delivery_pauses_the_endpoint_and_can_be_replayed(
    backend: Backend, sale: LiveSale
) -> None:
    async with endpoint(backend, sale.club) as hook:
        hook.respond = always(302)
        await free_order(sale)
        await hook.logged(1)
        await make_due(backend, hook)
        (failed,) = await hook.logged(1, attempts=2)
        assert (failed["status"], "nextAttemptAt" in failed) == ("failed", False)
        await wait_for_status(hook, "failing")
        for kind in (NoticeKind.WEBHOOK_ADDED, NoticeKind.WEBHOOK_PAUSED):
            assert without_links("127.0.0.1") in str(await notice_email(backend, sale.club, kind))

        hook.respond = always(200)
        await hook.send("POST", "test")
        assert (await hook.events(1))[0]["type"] == "endpoint.test"
        await hook.save()
        assert (await hook.send("POST", "replay")).json() == {"count": 1}
        await hook.logged(1, attempts=3)
        await hook.send("POST", f"deliveries/{failed['id']}/replay")
        assert (await hook.events(3))[1:] == [failed["event"]] * 2

        hook.respond = always(410)
        await free_order(sale)
        await wait_for_status(hook, "failing")


async def test_both_secrets_sign_only_during_the_overlap(backend: Backend, sale: LiveSale) -> None:
    async with endpoint(backend, sale.club) as hook:
        first = hook.secret
        second = hook.secret = (await hook.send("POST", "secret", overlapHours=1)).json()["secret"]
        await hook.send("POST", "test")
        await hook.events(1)
        Webhook(first).verify(*hook.requests[0])
        stored = await backend.dependency("ticketing", "webhook_endpoints").endpoints.get(hook.id)
        assert stored.signing_secrets(utc_now() + timedelta(hours=1)) == [second]

        hook.secret = (await hook.send("POST", "secret", overlapHours=0)).json()["secret"]
        await hook.send("POST", "test")
        await hook.events(2)
        for secret in (first, second):
            with pytest.raises(WebhookVerificationError):
                Webhook(secret).verify(*hook.requests[1])
        assert "whsec_" not in str(
            await sale.call("GET", f"/organizations/{sale.club.id}/webhooks")
        )


async def test_endpoint_waits_while_its_editor_or_the_creator_of_its_secret_is_absent(
    backend: Backend, sale: LiveSale, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("services.kit.identity.memberships.CACHE_SECONDS", 0)
    club = sale.club
    await verify_email(backend, club)
    manager = await join(backend, club, "manager")
    async with endpoint(backend, club, headers=acting_for(club, manager)) as hook:
        assert await hook.status() == "active"
        path = f"/organizations/{club.id}/members/{manager.id}"
        (await backend.users("DELETE", path, headers=club.auth)).raise_for_status()
        order_id = await free_order(sale)
        await wait_until_held(backend, hook)
        assert await hook.status() == "editor-left"
        assert (await hook.send("PUT", "", **BODY)).json()["status"] == "editor-left"
        hook.secret = (await hook.send("POST", "secret", overlapHours=0)).json()["secret"]
        await hook.save()
        assert (await hook.events(1))[0]["data"]["orderId"] == order_id


@pytest.mark.parametrize(
    ("method", "suffix", "body"), [("POST", "/secret", {"overlapHours": 0}), ("PUT", "", BODY)]
)
async def test_endpoint_depends_on_a_member_who_only_rotated_or_saved_it(
    backend: Backend, monkeypatch: pytest.MonkeyPatch, method: str, suffix: str, body: Any
) -> None:
    monkeypatch.setattr("services.kit.identity.memberships.CACHE_SECONDS", 0)
    club = await backend.register("organization")
    await verify_email(backend, club)
    manager = await join(backend, club, "manager")
    async with endpoint(backend, club) as hook:
        path = f"/organizations/{club.id}/webhooks/{hook.id}{suffix}"
        headers = acting_for(club, manager)
        (await backend.ticketing(method, path, json=body, headers=headers)).raise_for_status()
        path = f"/organizations/{club.id}/members/{manager.id}"
        (await backend.users("DELETE", path, headers=club.auth)).raise_for_status()
        assert await hook.status() == "editor-left"
        await backend.dependency("ticketing", "webhook_endpoints").endpoints.remove_user(manager.id)
        stored = await backend.databases["ticketing"][ENDPOINTS].find_one({"_id": hook.id})
        assert manager.id not in str(stored)


async def test_suspended_organization_is_sent_nothing_until_it_is_reinstated(
    backend: Backend, sale: LiveSale
) -> None:
    async with endpoint(backend, sale.club, isPaused=True) as hook:
        await free_order(sale)
        await wait_until_held(backend, hook)
        await backend.restrict("profile", sale.club.id, "suspend")
        rows = backend.databases["ticketing"]
        await rows[ENDPOINTS].update_one({"_id": hook.id}, {"$set": {"status": "active"}})
        await rows[deliveries.COLLECTION].update_one(
            {"endpointId": hook.id}, {"$unset": {"isHeld": ""}}
        )
        await make_due(backend, hook)
        await wait_until_held(backend, hook)
        await backend.restrict("profile", sale.club.id)
        await hook.events(1)


async def test_changes_need_step_up_and_ownership_and_have_limits(
    backend: Backend, monkeypatch: pytest.MonkeyPatch
) -> None:
    club, stranger = [await backend.register("organization") for _ in range(2)]
    path = f"/organizations/{club.id}/webhooks"
    async with endpoint(backend, club) as hook, endpoint(backend, stranger) as other:
        for method, url, body in (
            ("POST", path, BODY),
            ("PUT", f"{path}/{hook.id}", BODY),
            ("POST", f"{path}/{hook.id}/secret", {"overlapHours": 0}),
            ("DELETE", f"{path}/{hook.id}", None),
        ):
            response = await backend.ticketing(method, url, json=body, headers=club.auth, auth=None)
            assert response.json()["code"] == "step-up-required"
        private = await hook.send("PUT", url="https://10.0.0.1/", types=BODY["types"])
        assert private.json()["errors"][0]["field"] == "url"
        assert (await replace(hook, club=stranger).send("GET", "deliveries")).status_code == 404
        delivery_id = (await hook.send("POST", "test")).json()["id"]
        assert (await other.send("POST", f"deliveries/{delivery_id}/replay")).status_code == 404

        monkeypatch.setattr(management, "MANUAL_SENDS_PER_HOUR", 0)
        assert (await hook.send("POST", "test")).status_code == 429
        monkeypatch.setattr(management, "MAX_ENDPOINTS", 2)
        headers = await backend.stepped_up(club)
        responses = await asyncio.gather(
            *(backend.ticketing("POST", path, json=BODY, headers=headers) for _ in range(3))
        )
        assert sorted(response.status_code for response in responses) == [201, 409, 409]


async def test_endpoints_are_exported_without_secret_and_erased(backend: Backend) -> None:
    sale = await LiveSale.open(backend, price=0)
    club = sale.club
    database = backend.databases["ticketing"]
    async with endpoint(backend, club) as hook:
        await free_order(sale)
        await hook.logged(1)
        path = f"/internal/people/{club.id}"
        export = (await backend.ticketing("GET", path, headers=await backend.service())).text
        assert (hook.url in export, hook.secret in export) == (True, False)
        erase = backend.dependency("ticketing", "webhook_endpoints").endpoints.remove_user
        await database[ENDPOINTS].update_one({"_id": hook.id}, {"$set": {"editedBy": "member"}})
        await erase("member")
        assert await hook.status() == "editor-left"
        await sale.cancel_or_delete()
        (await backend.delete_account(club)).raise_for_status()

        async def is_erased() -> bool:
            names = (ENDPOINTS, feeds.FEEDS, feeds.MESSAGES, deliveries.COLLECTION)
            return club.id not in str([await database[name].find().to_list() for name in names])

        await eventually(is_erased, every=0.05)


def recovery_of(backend: Backend) -> Any:
    """Return the restore hooks of webhooks alone, because other tests share the database."""
    use_cases = backend.dependency("ticketing", "webhook_endpoints")
    return WebhookRecovery(
        endpoints=use_cases.endpoints,
        feeds=use_cases.feeds,
        management=use_cases,
        revoked=use_cases.revoked,
        site=use_cases.site,
        transaction=use_cases.transaction,
    )


async def test_restore_revives_no_deleted_endpoint_url_or_secret(backend: Backend) -> None:
    club = await backend.register("organization")
    recovery = recovery_of(backend)
    async with (
        endpoint(backend, club) as deleted,
        endpoint(backend, club) as moved,
        endpoint(backend, club) as rotated,
        endpoint(backend, club) as unchanged,
    ):
        await unchanged.save()
        database = backend.databases["ticketing"]
        async with after_target(database, ENDPOINTS, recovery.reapply_revocations):
            await deleted.send("DELETE")
            await moved.save(url=BODY["url"])
            await rotated.send("POST", "secret", overlapHours=24)
        assert await recovery.endpoints.get(deleted.id) is None
        statuses = [await hook.status() for hook in (moved, rotated, unchanged)]
        assert statuses == ["restored", "restored", "active"]
        stored = await recovery.endpoints.get(rotated.id)
        assert rotated.secret not in stored.signing_secrets(utc_now())


@pytest.mark.parametrize("kind", ["drill", "copy"])
async def test_drill_and_copy_send_nothing(backend: Backend, sale: LiveSale, kind: str) -> None:
    assert backend.running_service("ticketing").restore_hooks.jobs == ()
    recovery = recovery_of(backend)
    if kind == "copy":
        recovery = replace(recovery, site="copy.example")
    async with endpoint(backend, sale.club) as hook:
        restore = Restore(id=kind, target=utc_now(), is_drill=kind == "drill")
        await recovery.reapply_revocations(restore, AsyncMock())
        await free_order(sale)
        await wait_until_held(backend, hook)


async def test_restore_expires_cursors_and_later_versions_exceed_the_lost_ones(
    backend: Backend, sale: LiveSale
) -> None:
    assert backend.running_service("ticketing").restore_hooks.invalidate_cursors
    recovery = replace(recovery_of(backend), clock=lambda: utc_now() + timedelta(minutes=5))
    async with endpoint(backend, sale.club) as hook:
        await free_order(sale)
        await hook.events(1)
        cursor = (await read_feed(backend, sale.club))["nextCursor"]
        for _ in range(2):
            await recovery.reset_feeds(Restore(id=hook.id, target=utc_now()), AsyncMock())
        assert (await hook.events(2))[1]["type"] == "feed.reset"
        assert (await read_feed(backend, sale.club, cursor=cursor))["code"] == "cursor-expired"
        await free_order(sale)
        before, _, after = await feed_items(backend, sale.club, 3)
    assert after["data"]["version"] >= before["data"]["version"] + 300
