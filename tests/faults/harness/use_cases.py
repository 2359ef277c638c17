"""The use cases that the crash point tests interrupt, each with a retry and a state check."""

import asyncio
import uuid
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any

import httpx

from client import Person, local_date, random_ip_header
from faults.harness.load_clients import LoadClients, new_name, registration_body
from local import demo_administrator

OLD = (16, 48, 80)
NEW = (208, 112, 176)
COLOUR_TOLERANCE = 12

Colour = tuple[int, int, int]

Step = Callable[[], Awaitable[None]]


@dataclass(frozen=True)
class Run:
    """One execution of a use case, with its own test data.

    Args:
        attempt: sends the request once and ignores failures.
        retry: repeats the request until it succeeds.
        findings: returns partially applied changes that `Checker` does not detect.
    """

    attempt: Step
    retry: Step
    findings: Callable[[], Awaitable[list[str]]]


# Creates the data that a use case needs, and returns one run of that use case.
SetUp = Callable[[], Awaitable[Run]]


async def _ignore_errors(request: Awaitable[object]) -> None:
    try:
        await request
    except httpx.HTTPError:
        return


async def _no_findings() -> list[str]:
    return []


def registering(clients: LoadClients) -> SetUp:
    async def set_up() -> Run:
        body = registration_body("organization", new_name())

        async def retry() -> None:
            await clients.register("organization", body["username"])

        return Run(
            lambda: _ignore_errors(clients.request("users", "POST", "/register", json=body)),
            retry,
            _no_findings,
        )

    return set_up


def saving_a_venue(clients: LoadClients) -> SetUp:
    async def set_up() -> Run:
        organizer = await clients.organizer()
        venue_id = str(uuid.uuid4())
        venue = {"location": {"name": "Sala Ponente", "city": "Rimini"}}

        async def send() -> object:
            response = await clients.request(
                "events", "PUT", f"/venues/{venue_id}", json=venue, headers=organizer.auth
            )
            return response.json() if response.status_code == 200 else response

        async def retry() -> None:
            await clients.retry(send)

        async def findings() -> list[str]:
            rows = clients.stack.database("events")["saved_venues"]
            row = await rows.find_one({"_id": organizer.id}) or {"venues": []}
            copies = sum(saved["id"] == venue_id for saved in row["venues"])
            return [f"the venue was saved {copies} times"] if copies > 1 else []

        return Run(lambda: _ignore_errors(send()), retry, findings)

    return set_up


def following_a_new_artist(clients: LoadClients) -> SetUp:
    async def set_up() -> Run:
        organizer = await clients.organizer()
        name = new_name()

        async def send() -> object:
            response = await clients.request(
                "events", "POST", "/artists", json={"name": name}, headers=organizer.auth
            )
            if response.is_success:
                path = f"/artists/{response.json()['artistId']}/follow"
                response = await clients.request("events", "PUT", path, headers=organizer.auth)
            return response.is_success or response

        async def retry() -> None:
            await clients.retry(send)

        async def findings() -> list[str]:
            database = clients.stack.database("events")
            rows = await database["artists"].find({"name": name}).to_list()
            follows = {"artistId": {"$in": [row["_id"] for row in rows]}}
            stored = await database["artist_follows"].count_documents(follows)
            counts = [row["followerCount"] for row in rows]
            return [] if counts in ([], [stored]) else [f"{stored} follows, counted as {counts}"]

        return Run(lambda: _ignore_errors(send()), retry, findings)

    return set_up


def reporting_a_profile(clients: LoadClients) -> SetUp:
    async def set_up() -> Run:
        user = await clients.register("member")
        headers = random_ip_header()
        body = {
            "targetType": "profile",
            "targetId": user.id,
            "ground": "spam",
            "explanation": "Advertising.",
            "goodFaith": True,
            "name": "Ada",
            "email": f"{new_name()}@example.com",
        }

        async def send() -> object:
            path = "/moderation/reports"
            response = await clients.request("users", "POST", path, json=body, headers=headers)
            return response.is_success or response

        async def retry() -> None:
            await clients.retry(send)

        async def findings() -> list[str]:
            database = clients.stack.database("users")
            query = {"target.id": user.id}
            case = await database["moderation_cases"].find_one(query) or {"reportCount": 0}
            stored = await database["moderation_reports"].count_documents(query)
            is_consistent = stored == case["reportCount"] <= 1
            return [] if is_consistent else [f"{stored} reports, {case['reportCount']} counted"]

        return Run(lambda: _ignore_errors(send()), retry, findings)

    return set_up


def publishing(clients: LoadClients) -> SetUp:
    async def set_up() -> Run:
        organizer = await clients.organizer()
        planned = clients.plan(organizer)

        async def retry() -> None:
            await clients.publish(organizer, planned)

        return Run(lambda: _ignore_errors(clients.create(organizer, planned)), retry, _no_findings)

    return set_up


def changing_a_poster(clients: LoadClients) -> SetUp:
    async def set_up() -> Run:
        organizer = await clients.organizer()
        event_id = await clients.publish(organizer)
        old = clients.ledger.events.pop(event_id).colour
        rows = clients.stack.database("events")["events"]

        async def findings() -> list[str]:
            row = await rows.find_one({"_id": event_id})
            shown = await clients.picture(f"/events/{event_id}/poster.jpg")
            return _old_or_new(event_id, (shown, row["version"] if row else 0), old)

        return Run(
            lambda: _ignore_errors(clients.send_poster(organizer, event_id, NEW)),
            lambda: clients.set_poster(organizer, event_id, NEW),
            findings,
        )

    return set_up


def changing_an_avatar(clients: LoadClients, *, first: bool = False) -> SetUp:
    async def set_up() -> Run:
        person = await clients.register("member")
        before = await clients.picture("/users/default.png")
        if not first:
            await clients.set_avatar(person, OLD)
            before = OLD
        version = await _version(clients, person)

        async def findings() -> list[str]:
            shown = await clients.picture(f"/users/{person.id}/avatar.jpg")
            now = await _version(clients, person) - version + 1
            return _old_or_new(person.id, (shown, now), before)

        return Run(
            lambda: _ignore_errors(clients.send_avatar(person, NEW)),
            lambda: clients.set_avatar(person, NEW),
            findings,
        )

    return set_up


def removing_an_avatar(clients: LoadClients) -> SetUp:
    async def set_up() -> Run:
        person = await clients.register("member")
        await clients.set_avatar(person, OLD)

        async def findings() -> list[str]:
            shown = await clients.picture(f"/users/{person.id}/avatar.jpg")
            default = await clients.picture("/users/default.png")
            version = await _version(clients, person) - 1
            is_complete = _is_similar(shown, default) and version == 2
            untouched = _is_similar(shown, OLD) and version == 1
            return (
                [] if is_complete or untouched else [f"{person.id}: {shown} at version {version}"]
            )

        return Run(
            lambda: _ignore_errors(clients.drop_avatar(person)),
            lambda: clients.remove_avatar(person),
            findings,
        )

    return set_up


def deleting_an_account(clients: LoadClients) -> SetUp:
    """Prepare the deletion of an organization that has an avatar and a published event."""

    async def set_up() -> Run:
        person = await clients.register("organization")
        await clients.set_avatar(person, OLD)
        event_id = await clients.publish(person)
        await clients.stepped_up(person)
        del clients.ledger.users[person.id]

        async def findings() -> list[str]:
            row = await clients.stack.database("events")["events"].find_one({"_id": event_id})
            status = row["status"] if row else "none"
            profiles = clients.stack.database("users")["profiles"]
            if await profiles.find_one({"_id": person.id}) is None:
                return [] if status == "CANCELLED" else [f"{person.id} left a {status} event"]
            return (
                [] if status == "PUBLISHED" else [f"{person.id} exists, but its event is {status}"]
            )

        return Run(
            lambda: _ignore_errors(clients.send_deletion(person)),
            lambda: clients.delete(person),
            findings,
        )

    return set_up


def writing_a_message(clients: LoadClients) -> SetUp:
    """Prepare a member's first chat message to an organization."""

    async def set_up() -> Run:
        organizer = await clients.organizer()
        member = await clients.register("member")
        path = f"/users/{member.id}/conversations"
        headers = {**member.auth, "Idempotency-Key": "first"}
        body = {"recipientId": organizer.id, "content": "Ci sono tavoli?"}

        async def find_recipient() -> object:
            query = {"recipientId": organizer.id}
            response = await clients.request(
                "chat", "GET", f"{path}/search", params=query, headers=member.auth
            )
            return (response.json()["items"] or None) if response.is_success else response

        async def send() -> object:
            response = await clients.request("chat", "POST", path, json=body, headers=headers)
            return response.json() if response.status_code == 201 else response

        async def retry() -> None:
            await clients.retry(send)

        async def findings() -> list[str]:
            database = clients.stack.database("chat")
            messages = await database["messages"].find({"senderId": member.id}).to_list()
            chats = await database["conversations"].count_documents({"parties": member.id})
            query = {"key": {"$in": [row["conversationId"] for row in messages]}}
            number = await database["outbox"].count_documents(query)
            is_complete = len(messages) == chats == number and chats <= 1
            return (
                []
                if is_complete
                else [f"{len(messages)} messages, {chats} chats, {number} outbox rows"]
            )

        await clients.retry(find_recipient)
        return Run(lambda: _ignore_errors(send()), retry, findings)

    return set_up


def buying_a_ticket(clients: LoadClients) -> SetUp:
    """Prepare a checkout of the same ticket type by a new buyer in each run."""
    ticket_type_id = ""

    async def sell(organizer: Person) -> str:
        path = f"/events/{await clients.publish(organizer)}/ticket-types"
        body = {"type": "STANDARD", "price": 15, "quantity": 1_000}

        async def create_ticket_type() -> object:
            response = await clients.request(
                "ticketing", "POST", path, json=body, headers=organizer.auth
            )
            return response.json()["id"] if response.status_code == 201 else response

        return str(await clients.retry(create_ticket_type))

    async def set_up() -> Run:
        nonlocal ticket_type_id
        ticket_type_id = ticket_type_id or await sell(await clients.organizer())
        buyer = await clients.register("member")
        headers = {**buyer.auth, "Idempotency-Key": "first"}
        purchase = {
            "userId": buyer.id,
            "items": [{"ticketTypeId": ticket_type_id, "attendeeName": "Ada"}],
            "successUrl": "http://localhost/x",
            "cancelUrl": "http://localhost/y",
        }

        async def send() -> object:
            response = await clients.request(
                "ticketing", "POST", "/checkout-sessions", json=purchase, headers=headers
            )
            return response.json() if response.status_code == 201 else response

        async def retry() -> None:
            await clients.retry(send)

        async def findings() -> list[str]:
            database = clients.stack.database("ticketing")
            orders = await database["orders"].count_documents({"userId": buyer.id})
            held = await database["orders"].count_documents({"tickets.typeId": ticket_type_id})
            row = await database["ticket_types"].find_one({"_id": ticket_type_id}) or {}
            is_complete = (
                orders <= 1 and row["held"] == held and row["free"] == row["capacity"] - held
            )
            return (
                []
                if is_complete
                else [f"{orders} orders by the buyer, {held} in total, {row['held']} held"]
            )

        return Run(lambda: _ignore_errors(send()), retry, findings)

    return set_up


def contacting_ticket_holders(clients: LoadClients) -> SetUp:
    """Prepare a message to an event's only ticket holder, followed by a reissue and a resend."""

    async def post(person: Person, path: str, body: object = None) -> object:
        headers = {**person.auth, "Idempotency-Key": path}
        response = await clients.request("ticketing", "POST", path, json=body, headers=headers)
        if not response.is_success:
            return response
        return response.json() if response.content else True

    async def set_up() -> Run:
        organizer = await clients.organizer()
        buyer = await clients.register("member")
        event_id = await clients.publish(organizer)
        terms = {"type": "STANDARD", "price": 0, "quantity": 1}
        ticket_type = await clients.retry(
            lambda: post(organizer, f"/events/{event_id}/ticket-types", terms)
        )
        purchase = {
            "userId": buyer.id,
            "items": [{"ticketTypeId": ticket_type["id"], "attendeeName": "Ada"}],
            "successUrl": "http://localhost/x",
            "cancelUrl": "http://localhost/y",
        }
        checkout = await clients.retry(lambda: post(buyer, "/checkout-sessions", purchase))
        order_id = checkout["orderId"]
        stored = await clients.stack.database("ticketing")["orders"].find_one({"_id": order_id})
        assert stored is not None
        ticket_id = stored["tickets"][0]["id"]

        async def send() -> object:
            body = {"subject": "New entrance", "text": "Please use the garden gate."}
            result = await post(organizer, f"/events/{event_id}/messages", body)
            if isinstance(result, httpx.Response):
                return result
            result = await post(organizer, f"/tickets/{ticket_id}/reissue", {"generation": 0})
            if isinstance(result, httpx.Response):
                return result
            return await post(organizer, f"/orders/{order_id}/resend")

        async def retry() -> None:
            await clients.retry(send)

        async def findings() -> list[str]:
            database = clients.stack.database("ticketing")
            messages = await database["organizer_messages"].count_documents({"eventId": event_id})
            order = await database["orders"].find_one({"_id": order_id}) or {}
            resends = len(order.get("resentAt", ()))
            reissues = order["tickets"][0].get("generation", 0)
            query = {
                "key": {"$in": [event_id, order_id]},
                "routingKey": {"$regex": "organizer-message|resend-requested|ticket-reissued"},
            }
            published = await database["outbox"].count_documents(query)
            if messages <= 1 and reissues <= 1 and published == messages + resends + reissues:
                return []
            return [f"{messages=}, {resends=}, {reissues=}, outbox rows={published}"]

        return Run(lambda: _ignore_errors(send()), retry, findings)

    return set_up


def uploading_scans(clients: LoadClients) -> SetUp:
    """Prepare the upload of an offline scan. The log and the ticket must change together."""

    async def post(headers: dict[str, str], path: str, body: object) -> object:
        response = await clients.request("ticketing", "POST", path, json=body, headers=headers)
        return response.json() if response.is_success else response

    async def set_up() -> Run:
        organizer = await clients.organizer()
        event_id = await clients.publish(organizer)
        event_path = f"/events/{event_id}"
        database = clients.stack.database("ticketing")

        async def prepare(path: str, body: object) -> Any:
            headers = {**organizer.auth, "Idempotency-Key": path}
            return await clients.retry(lambda: post(headers, path, body))

        terms = {"type": "STANDARD", "price": 0, "quantity": 1}
        ticket_type = await prepare(f"{event_path}/ticket-types", terms)
        await prepare(f"{event_path}/guests", {"ticketTypeId": ticket_type["id"], "name": "Ada"})
        # The door rejects a scan long before the start.
        start = {"date": local_date(hours=1)}
        await database["events"].update_one({"_id": event_id}, {"$set": start})
        device = {"name": "Phone", "kind": "lead", "gateId": "main"}
        added = await prepare(f"{event_path}/door/devices", device)
        paired = await prepare("/door/pairing", {"code": added["pairingUrl"].partition("#")[2]})
        order = await database["orders"].find_one({"eventId": event_id}) or {}
        clock = {"deviceTime": paired["config"]["serverTime"], "clockOffset": 0}
        scan = {"id": event_id, "sequence": 1, "action": "in", "verdict": "accepted", **clock}
        batch = {"scans": [{**scan, "ticketId": order["tickets"][0]["id"]}], **clock}

        async def send() -> object:
            headers = {"Authorization": f"Bearer {paired['token']}"}
            return await post(headers, "/door/scan-batches", batch)

        async def retry() -> None:
            await clients.retry(send)

        async def findings() -> list[str]:
            logged = await database["door_scans"].count_documents({"eventId": event_id})
            query = {"eventId": event_id, "tickets.status": "USED"}
            used = await database["orders"].count_documents(query)
            return [] if logged == used else [f"{logged=}, {used=}"]

        return Run(lambda: _ignore_errors(send()), retry, findings)

    return set_up


def giving_tickets_away(clients: LoadClients) -> SetUp:
    """Prepare a complimentary ticket. A crash must neither duplicate it nor lose its email."""

    async def post(person: Person, path: str, body: object) -> object:
        headers = {**person.auth, "Idempotency-Key": path}
        response = await clients.request("ticketing", "POST", path, json=body, headers=headers)
        return response.json() if response.is_success else response

    async def set_up() -> Run:
        organizer = await clients.organizer()
        setup = clients.stack.setup
        await asyncio.to_thread(demo_administrator.verify_email, setup, organizer.username)
        event_id = await clients.publish(organizer)
        terms = {"type": "STANDARD", "price": 0, "quantity": 2}
        ticket_type = await clients.retry(
            lambda: post(organizer, f"/events/{event_id}/ticket-types", terms)
        )
        body = {
            "ticketTypeId": ticket_type["id"],
            "name": "Ada",
            "email": f"{event_id}@example.com",
        }

        async def send() -> object:
            return await post(organizer, f"/events/{event_id}/complimentary-tickets", body)

        async def retry() -> None:
            await clients.retry(send)

        async def findings() -> list[str]:
            database = clients.stack.database("ticketing")
            order_ids = await database["orders"].distinct("_id", {"eventId": event_id})
            published = await database["outbox"].count_documents({"key": {"$in": order_ids}})
            stock = await database["ticket_types"].find_one({"_id": ticket_type["id"]}) or {}
            if len(order_ids) == published == stock["sold"] <= 1:
                return []
            return [f"orders={len(order_ids)}, sold={stock['sold']}, outbox rows={published}"]

        return Run(lambda: _ignore_errors(send()), retry, findings)

    return set_up


def viewing_an_event(clients: LoadClients) -> SetUp:
    """Prepare a page view of a new event. A crash may lose the view, but must not double it."""

    async def set_up() -> Run:
        event_id = await clients.publish(await clients.organizer())
        headers = {"X-Forwarded-For": "203.0.113.7"}

        async def is_replicated() -> object:
            response = await clients.request("interactions", "GET", f"/events/{event_id}/likes")
            return response.is_success or response

        async def send() -> object:
            path = f"/events/{event_id}/views"
            response = await clients.request("interactions", "POST", path, headers=headers)
            return response.is_success or response

        async def retry() -> None:
            await clients.retry(send)

        async def findings() -> list[str]:
            rows = clients.stack.database("interactions")["page_views"].find({"eventId": event_id})
            return [f"{row['count']} views" async for row in rows if row["count"] > 1]

        await clients.retry(is_replicated)
        return Run(lambda: _ignore_errors(send()), retry, findings)

    return set_up


async def _version(clients: LoadClients, person: Person) -> int:
    row = await clients.stack.database("users")["profiles"].find_one({"_id": person.id})
    return int(row["version"]) if row else 0


def _old_or_new(name: str, state: tuple[Colour, int], old: Colour) -> list[str]:
    """Check that a picture change was applied either completely or not at all.

    The version of the picture's owner is 1 before the change.
    """
    shown, version = state
    untouched = _is_similar(shown, old) and version == 1
    is_complete = _is_similar(shown, NEW) and version > 1
    return [] if untouched or is_complete else [f"{name} shows {shown} at version {version}"]


def _is_similar(colour: Colour, other: Colour) -> bool:
    return all(abs(a - b) <= COLOUR_TOLERANCE for a, b in zip(colour, other, strict=True))
