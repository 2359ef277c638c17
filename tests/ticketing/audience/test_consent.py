"""How a buyer becomes a subscriber, and what ends a subscription."""

from dataclasses import replace
from functools import partial

from client import eventually
from in_process.backend import Backend
from services.contracts import audience as contract
from services.contracts.messages import UserUpdated
from services.kit.storage import shared_key
from services.kit.storage.mongo import Mongo
from services.ticketing.audience.application.keys import AudienceKeys
from services.ticketing.audience.storage import contacts
from services.ticketing.guest_checkout.application.secrets import GuestSecrets
from ticketing.audience.club import Club, address, with_verified_address
from ticketing.guest_checkout.buyer import Buyer, Link


async def test_only_the_ticked_host_gets_the_buyer_with_the_shown_wording(backend: Backend) -> None:
    co_host = await backend.register("organization")
    club = await Club.open(backend, collaboratorIds=[co_host.id])
    assert len(await club.boxes()) == 1
    await backend.accept_invitation(co_host, club.event_id)
    await backend.drain()
    partner = replace(club, owner=co_host)
    own_box, partner_box = await club.boxes("de")
    assert (own_box["organizationId"], partner_box["organizationId"]) == (club.owner.id, co_host.id)
    follower = await club.member()
    await backend.follow(follower, club.owner)
    await backend.checkout(follower, club.free)
    member = await club.member()

    forged = await backend.checkout(member, club.free, optIns=[partner_box["token"] + "A"])
    assert (forged.status_code, "optIns:" in forged.text) == (400, True)
    await backend.checkout(member, club.free, optIns=[partner_box["token"]])

    contact = await eventually(lambda: partner.contact(member.email), every=0.05)
    (record,) = contact["records"]
    assert record["wording"] == partner_box["wording"]
    assert record["wording"].startswith("Ich möchte")
    assert (record["source"], record["isConfirmed"], contact["language"]) == (
        "checkout",
        True,
        "de",
    )
    assert await club.emails() == set()
    assert await partner.emails(activity="bought") == set()

    await backend.restrict("profile", co_host.id, "suspend")
    assert await club.boxes("de") == [own_box]
    denied = await backend.ticketing(
        "GET", f"/organizations/{co_host.id}/audience/contacts", headers=co_host.auth
    )
    assert denied.status_code == 403
    await backend.restrict("event", club.event_id, "hide")
    path = f"/events/{club.event_id}/consent-requests"
    assert (await backend.ticketing("GET", path)).status_code == 404
    await backend.restrict("event", club.event_id)
    await backend.restrict("profile", co_host.id)


async def test_unpaid_cancelled_and_unticked_orders_add_no_contact(club: Club) -> None:
    backend = club.backend
    ticked = await club.ticked()
    paying, leaving, unticking = (Buyer(backend) for _ in range(3))
    checkouts = [
        (await buyer.checkout(club.paid, 1, "key", **ticked)).json()
        for buyer in (paying, leaving, unticking)
    ]
    links = [Link(backend, item["orderId"], item["orderToken"]) for item in checkouts]
    await club.settle()
    assert await club.emails() == set()

    (await links[1].call("POST", "/cancellation")).raise_for_status()
    (await unticking.checkout(club.paid, 1, "key")).raise_for_status()
    for index in (0, 2):
        await backend.submit_payment(checkouts[index]["redirectUrl"], "pay")
        await links[index].wait_for("receipts")
    await club.settle()
    assert await club.emails() == {paying.email}

    await club.unsubscribe(paying.email)
    (await paying.checkout(club.paid, 1, "key", **ticked)).raise_for_status()
    await club.settle()
    assert await club.emails() == set()


async def test_account_with_unverified_address_cannot_subscribe(club: Club) -> None:
    member = await club.backend.register()
    claims = {"user_id": member.id, "email": member.email, "email_verified": False}
    member = replace(member, access=club.backend._issuer.sign(member.id, ["member"], **claims))
    response = await club.backend.checkout(member, club.free, **await club.ticked())
    assert (response.status_code, "optIns:" in response.text) == (400, True)


async def test_consent_follows_a_corrected_address_also_after_a_restore(club: Club) -> None:
    mistyped, right = address(), address()
    link = await club.guest_order(mistyped, is_typed=True)
    assert await club.emails() == {mistyped}
    assert "isConfirmed" not in (await club.contact(mistyped))["records"][0]
    backup = await club.back_up()

    (await link.call("PUT", "/address", json={"email": right})).raise_for_status()
    await club.settle()
    assert await club.emails() == {right}
    records = (await club.contact(mistyped))["records"]
    assert [record["source"] for record in records] == ["checkout", "correction"]

    await club.restore(backup)
    assert await club.emails() == set()


async def test_typed_address_neither_revives_nor_ends_the_owners_subscription(club: Club) -> None:
    left, subscribed = address(), address()
    await club.add(left, subscribed)
    await club.unsubscribe(left)
    await club.guest_order(left, is_typed=True)
    link = await club.guest_order(subscribed, is_typed=True)
    exported = (await link.call("GET", "/personal-data")).json()["records"]
    assert [record["source"] for record in exported] == ["checkout"]
    (await link.call("DELETE", "/personal-data")).raise_for_status()
    assert await club.emails() == {subscribed}

    backup_before = await club.back_up()
    await club.guest_order(left)
    assert await club.emails() == {subscribed, left}
    await club.restore(await club.back_up())
    assert await club.emails() == {subscribed, left}
    await club.restore(backup_before)
    assert await club.emails() == {subscribed}


async def test_account_that_an_older_release_erased_gets_no_email(club: Club) -> None:
    member = await club.member()
    await club.subscribe(member)
    contact_id = (await club.recipients())[member.email]["contactId"]
    await club.backend.databases["ticketing"]["users"].delete_one({"_id": member.id})
    assert await club.internal(contract.RECIPIENTS_PATH, {"contactIds": [contact_id]}) == []


async def test_scanner_changes_nothing_and_tickets_arrive_after_unsubscribing(club: Club) -> None:
    backend = club.backend
    member = await club.member()
    await club.subscribe(member)
    recipient = (await club.recipients())[member.email]
    page = await club.open_link("GET", recipient)
    await club.open_link("HEAD", recipient)
    assert '<form method="post">' in page.text
    assert member.email not in page.text
    forged = {"unsubscribeUrl": recipient["unsubscribeUrl"][:-2]}
    assert (await club.open_link("POST", forged)).status_code == 404
    assert await club.emails() == {member.email}

    for _ in range(2):
        assert (await club.open_link("POST", recipient)).status_code == 200
    assert (
        await club.internal(contract.RECIPIENTS_PATH, {"contactIds": [recipient["contactId"]]})
        == []
    )
    records = (await club.contact(member.email))["records"]
    assert [record["source"] for record in records] == ["checkout", "link"]

    order_id = (await backend.checkout(member, club.free)).json()["orderId"]
    await backend.drain()
    emails = backend.databases["notifications"]["email_queue"]
    assert await emails.count_documents({"metadata.orderId": order_id, "userId": member.id}) == 1


async def test_ids_and_links_survive_a_key_rotation(database: Mongo) -> None:
    key = shared_key.SharedKey(database, "guest-buyers")
    keys = AudienceKeys(GuestSecrets(key, key.original).digest, "")
    await key.prepare()
    contact_id = keys.contact_id("club", "ada@example.com")
    token = keys.unsubscribe_url(contact_id, "fr").rpartition("/")[2]
    await shared_key.replace_all(database)
    await key.prepare()
    assert keys.contact_id("club", "ada@example.com") == contact_id
    assert keys.open_unsubscribe_token(token) == (contact_id, "fr")


async def test_suppressions_survive_imports_erasure_and_restores(club: Club) -> None:
    emails = left, bounced, erased, removed, staying = [address() for _ in range(5)]
    empty = await club.back_up()
    await club.add(*emails)
    backup = await club.back_up()
    recipients = await club.recipients()
    await club.unsubscribe(left)
    bounce = {"contactId": recipients[bounced]["contactId"], "reason": "bounce"}
    await club.internal(contract.SUPPRESSIONS_PATH, bounce)
    await club.audience("DELETE", f"/contacts/{recipients[erased]['contactId']}")
    await club.audience("POST", f"/contacts/{recipients[removed]['contactId']}/unsubscribe")
    assert erased not in str(await club.back_up())

    variant = left.upper().replace("@", "+again@")
    assert await club.add(*emails, variant) == {"added": 0, "unchanged": 1, "skipped": 5}
    assert await club.emails() == {staying}
    await club.restore(backup)
    assert await club.emails() == {staying}
    assert await club.contact(erased) is None

    await club.restore(empty)
    assert (await club.open_link("POST", recipients[staying])).status_code == 200
    assert await club.add(*emails) == {"added": 0, "unchanged": 0, "skipped": 5}


async def test_contact_that_was_imported_during_its_suppression_gets_no_email(club: Club) -> None:
    email = address()
    await club.add(email)
    (row,) = (await club.back_up())[contacts.COLLECTION]
    await club.unsubscribe(email)
    await club.database[contacts.COLLECTION].replace_one({"_id": row["_id"]}, row)
    assert await club.internal(contract.RECIPIENTS_PATH, {"contactIds": [row["_id"]]}) == []


async def test_member_sees_and_ends_only_own_subscriptions(club: Club) -> None:
    backend = club.backend
    member, stranger = await club.member(), await club.member()
    await club.add(member.email)
    path = f"/users/{member.id}/subscriptions"
    (item,) = (await backend.ticketing("GET", path, headers=member.auth)).json()["items"]
    assert (item["email"], item["consent"]["source"]) == (member.email, "import")

    claims = {"user_id": stranger.id, "email": member.email, "email_verified": False}
    pretender = replace(stranger, access=backend._issuer.sign(stranger.id, ["member"], **claims))
    other_path = f"/users/{stranger.id}/subscriptions"
    assert (await backend.ticketing("GET", other_path, headers=pretender.auth)).json()[
        "items"
    ] == []
    denied = await backend.ticketing("DELETE", f"{other_path}/{item['id']}", headers=pretender.auth)
    assert denied.status_code == 404

    ended = await backend.ticketing("DELETE", f"{path}/{item['id']}", headers=member.auth)
    assert (ended.status_code, await club.emails()) == (204, set())


async def test_subscription_follows_an_accounts_address_but_an_import_does_not(club: Club) -> None:
    backend = club.backend
    member = await club.member()
    importer = replace(club, owner=await backend.register("organization"))
    await importer.add(member.email)
    await backend.ticketing("POST", "/guest-checkout/claims", headers=member.auth)
    await club.subscribe(member)
    old_recipient = (await club.recipients())[member.email]

    new_email = address()
    profile = partial(
        UserUpdated, id=member.id, username="ada", name="Ada", avatar="", role="member"
    )
    await backend.publish(member.id, profile(email=new_email), version=9)
    await eventually(lambda: club.contact(new_email), every=0.05)
    await backend.publish(member.id, profile(email=member.email), version=8)
    await backend.register()  # Its message is handled after the delayed one.
    assert (await club.emails(), await importer.emails()) == ({new_email}, {member.email})

    await club.open_link("POST", old_recipient)
    assert await club.emails() == set()


async def test_erasure_leaves_only_a_suppression_until_the_organizer_is_erased(club: Club) -> None:
    backend = club.backend
    member = await backend.register()
    await club.subscribe(with_verified_address(backend, member))
    guest_email = address()
    link = await club.guest_order(guest_email)
    headers = await backend.service()
    export = await backend.ticketing("GET", f"/internal/people/{member.id}", headers=headers)
    assert (await club.boxes())[0]["wording"] in export.text

    await backend.delete_account(member)
    (await link.call("DELETE", "/personal-data")).raise_for_status()
    await backend.drain()
    stored = await club.back_up()
    assert stored[contacts.COLLECTION] == []
    assert "@" not in str(stored)
    assert (await club.add(member.email, guest_email, address()))["skipped"] == 2

    await backend.delete_account(club.owner)
    await backend.drain()
    assert not any((await club.back_up()).values())


async def test_import_respects_other_spellings_and_the_status_column(club: Club) -> None:
    await club.add("x@example.com", "x@exämple.com")
    await club.unsubscribe("x@example.com")
    await club.unsubscribe("x@xn--exmple-cua.com")
    rows = ("x@\uff45xample.com,", "x@exämple.com,", "y@example.com,cleaned")
    assert await club.add("email,status", *rows) == {"added": 0, "unchanged": 0, "skipped": 3}
    await club.guest_order("x@\uff45xample.com", is_typed=True)
    assert await club.emails() == set()


async def test_unsubscribing_ends_the_unproven_variants(club: Club) -> None:
    email = address()
    proven = email.replace("@", "+own@")
    await club.guest_order(proven)
    await club.add(email, email.replace("@", "+x@"), email.replace("a.", "a", 1))
    await club.unsubscribe(email)
    assert await club.emails() == {proven}


async def test_variants_beyond_the_limit_get_no_email(club: Club) -> None:
    email = address()
    variants = [email.replace("@", f"+{n}@") for n in range(contacts.MAX_VARIANTS + 1)]
    await club.add(email, *variants)
    ids = [item["contactId"] for item in (await club.recipients()).values()]
    await club.unsubscribe(email)
    assert await club.internal(contract.RECIPIENTS_PATH, {"contactIds": ids}) == []


async def test_imported_recipient_names_the_account_that_can_block(club: Club) -> None:
    member = await club.member()
    await club.backend.drain()
    await club.add(member.email)
    assert (await club.recipients())[member.email]["accountIds"] == [member.id]


async def test_damaged_unsubscribe_link_shows_a_page(backend: Backend) -> None:
    headers = {"Accept": "text/html", "Accept-Language": "de"}
    for service in (backend.ticketing, backend.notifications):
        for method in ("GET", "POST"):
            page = await service(method, "/unsubscribe/damaged", headers=headers)
            assert (page.status_code, "<p>Dieser Link ist" in page.text) == (404, True)
        assert (await service("GET", "/unsubscribe/damaged")).json()
