"""Sequences of operations on a new installation (ADR 113). ``-s`` shows the progress.

These tests delete the cluster's installation. With ``KEEP=1``, their last one stays in place.
"""

import asyncio
import contextlib
import time
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

import httpx
import pytest

from cluster import sequences, snapshot
from e2e import backup_guide as guide
from e2e.cluster import Cluster, GatewayClient, Object, assert_stays_true, wait_until
from e2e.measurements import Measurements
from e2e.release.releases import pod_images
from e2e.release.sale import put_on_sale
from e2e.release.site import UPDATE_GUIDE, KindSite, installed
from e2e.test_backup import assert_refunded, pay, read, sign_in
from services.catalogue import SERVICES

pytestmark = [pytest.mark.e2e, pytest.mark.release]

SEQUENCES = sequences.selected(seeds=(7, 9), length=6, written={}, on_kind=True)


@pytest.fixture
def site(cluster: Cluster, tmp_path: Path) -> Iterator[KindSite]:
    """A new installation. Request it before the gateway's clients, which read its host."""
    with installed(cluster, tmp_path) as site:
        yield site


async def open_sale(public: GatewayClient) -> Object:
    buyer = await public.register()
    _, checkout = await put_on_sale(public, await public.register("organization"), buyer)
    return {"buyer": buyer, "checkout": checkout}


def buy(main_host: httpx.Client, sale: Object) -> Object:
    """Sign in and buy a ticket. Return the IDs of the payment, and the number of its receipt."""

    def signed_in() -> Object | None:
        # The gateway finds new pods a moment after they have become ready.
        with contextlib.suppress(httpx.HTTPError):
            return dict(sign_in(main_host, sale["buyer"]).raise_for_status().json())
        return None

    buyer = wait_until(signed_in, seconds=60, every=5)
    payment = pay(main_host, sale | {"buyer": buyer})

    def order_with_receipt() -> Object | None:
        order = read(main_host, f"/ticketing/orders/{payment['order_id']}", buyer)
        return order if order["receipts"] else None

    order = wait_until(order_with_receipt, seconds=120, every=1)
    assert [ticket["status"]["value"] for ticket in order["tickets"]] == ["ACTIVE"], order
    guide.log(f"sold a ticket with the receipt {order['receipts'][0]['number']}")
    return payment | {"receipt": order["receipts"][0]["number"]}


async def test_acceptance_site_sells_after_update_failed_update_rotation_and_restore(
    site: KindSite, public: GatewayClient, main_host: httpx.Client, measurements: Measurements
) -> None:
    started = time.monotonic()
    cluster = site.cluster
    player = sequences.Player(site, site.version)
    sale = await open_sale(public)
    purchases = [buy(main_host, sale)]

    await player.play("update fail-update")
    before = site.etn.get()["status"]["update"]
    assert before["failedVersion"] in before["skippedVersions"], before

    password = cluster.secret("ticketing-mongodb")["password"]
    rotation = "kubectl etn rotate all"
    assert f"`{rotation}`" in (guide.ROOT / "docs/upgrade.md").read_text()
    guide.log(guide.run_commands(rotation, site.etn, {}))
    await player.settle()
    assert cluster.secret("ticketing-mongodb")["password"] != password
    purchases.append(buy(main_host, sale))

    # The restore loses the next order, although its buyer has seen the receipt.
    await asyncio.sleep(2)
    target = f"{datetime.now(UTC):%FT%TZ}"
    await asyncio.sleep(2)
    lost = buy(main_host, sale)
    await site.lose_and_restore([], kill_at=0, target=target)
    await player.settle()
    site.etn.wait_for_condition("UpdatesPaused", seconds=60)
    purchases += [lost, buy(main_host, sale), buy(main_host, sale)]
    assert_refunded(cluster, lost["session_id"])

    site.follow("After a restore", UPDATE_GUIDE)
    wait_until(lambda: site.etn.condition("UpdatesPaused")[0] != "True", seconds=60)
    assert_stays_true(lambda: pod_images(cluster, *SERVICES) == {before["image"]}, seconds=20)
    assert site.etn.event_messages("UpdateStarted") == []
    assert site.etn.get()["status"]["update"]["skippedVersions"] == before["skippedVersions"]

    await player.play("update")
    purchases.append(buy(main_host, sale))
    receipts = [purchase["receipt"] for purchase in purchases]
    assert len(set(receipts)) == len(receipts), receipts
    for condition in ("Selling", "BackupsHealthy"):
        site.etn.wait_for_condition(condition)
    measurements.lines.append(f"acceptance: {time.monotonic() - started:.0f} s, {receipts}")


@pytest.mark.parametrize("name", SEQUENCES)
async def test_site_after_sequence_sells_and_equals_fresh_installation(
    site: KindSite, public: GatewayClient, main_host: httpx.Client, name: str
) -> None:
    command = "make e2e-release tests='-k replay'"
    with sequences.replayable(name, SEQUENCES[name], command):
        fresh = site.state()
        sale = await open_sale(public)
        player = sequences.Player(site, site.version)
        await player.play(SEQUENCES[name])
        buy(main_host, sale)
        # Two installations do not fit on the node, so the site is compared with its first state.
        await player.play(" ".join(f"revert:{mutation}&" for mutation in player.mutations))
        snapshot.assert_equal(site.state(), fresh)
