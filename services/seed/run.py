"""Loads the demo data through the API. Existing data is left unchanged, so reruns are safe."""

import asyncio
import json
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import httpx

from services.seed import (
    api_keys,
    artists,
    artwork,
    attendees,
    audience,
    box_office,
    campaigns,
    door,
    interactions,
    sellers,
    series,
    tables,
    webhooks,
)
from services.seed.api import Api, SeedError, Session
from services.seed.conversations import CONVERSATIONS
from services.seed.demo_accounts import ACCOUNTS, MEMBERS, ORGANIZATIONS, PASSWORD, DemoAccount
from services.seed.events import DemoEvent, demo_events
from services.seed.journal import Journal
from services.seed.moderation import Moderation
from services.seed.sales import Sale
from services.seed.schedule import Schedule, backdated_schedule_of, schedule_of, set_times
from services.seed.selling_tools import SellingToolsSeed

PAGE_SIZE = 20
MAX_PAGES = 50
# To keep seeding short, only this organization's events get page views through the API.
SHOWCASE_ORGANIZATION = "sunset"
SERVICES = ("users", "events", "media", "interactions", "chat", "ticketing", "notifications")
# Every thread that renders an image retains memory, and the seed Job has a memory limit.
RENDERER = ThreadPoolExecutor(max_workers=1)


def accounts() -> list[dict[str, str]]:
    """Return the names, credentials and roles of the demo accounts."""
    return [
        {
            "name": account.name,
            "username": account.username,
            "email": account.email,
            "password": PASSWORD,
            "role": account.role,
        }
        for account in ACCOUNTS.values()
    ]


class Seed:
    """One seeding run."""

    def __init__(
        self, api: Api, settings: sellers.PaymentSettings, administrator: Session | None
    ) -> None:
        self._administrator = administrator
        self._api = api
        self._settings = settings
        self._is_backdated = api.journal.path is not None
        self._events = demo_events()
        self._sessions: dict[str, Session] = {}
        # Whether each organization can create paid ticket types, by username.
        self._can_charge: dict[str, bool] = {}
        # The events in the API's format, by organizer and title.
        self._stored: dict[tuple[str, str], Any] = {}
        self._artist_ids: dict[str, str] = {}
        self._new_events = 0
        self._new_orders = 0

    async def run(self) -> None:
        """Create the demo data that does not exist yet.

        Raises:
            SeedError: the API is unreachable or rejects a request.
        """
        new_accounts = sum(await asyncio.gather(*map(self._seed_account, ACCOUNTS.values())))
        _print_progress(f"{len(ACCOUNTS)} accounts, {new_accounts} of them new")
        for account in ORGANIZATIONS:
            await self._load_events(account.username)
            await self._save_venues(account.username)
            await self._set_up_seller(account)
        self._artist_ids = await artists.create_pages(self._api, self._events, self._sessions)
        if new_accounts:  # A later run must not undo an unfollow.
            await artists.follow(self._api, list(self._artist_ids.values()), self._sessions)
        # Past events come first, so that they have ended when the rest is loaded.
        await self._seed_events("past")
        for account in MEMBERS:
            await interactions.follow(self._api, account, self._sessions)
            if new_accounts:  # A later run must not undo a change of these settings.
                await interactions.show_activity(self._api, self._sessions[account.username])
        await self._seed_events("running", "cancelled")
        await self._seed_events("upcoming", "draft")
        _print_progress(f"{len(self._events)} events, {self._new_events} of them new")
        _print_progress(f"{self._new_orders} new orders")
        await asyncio.gather(
            *(
                interactions.chat(self._api, conversation, self._sessions)
                for conversation in CONVERSATIONS
            )
        )
        _print_progress(f"{len(CONVERSATIONS)} conversations")
        reviews = sum([await self._seed_reviews(event) for event in self._events])
        _print_progress(f"{reviews} reviews")
        if new_accounts:
            await audience.import_subscribers(self._api, self._sessions[SHOWCASE_ORGANIZATION])
            await api_keys.create_key(self._api, self._sessions[SHOWCASE_ORGANIZATION])
            await webhooks.add_endpoint(self._api, self._sessions[SHOWCASE_ORGANIZATION])
        await self._seed_moderation()
        await campaigns.write_draft(self._api, self._sessions[SHOWCASE_ORGANIZATION])

    async def _seed_moderation(self) -> None:
        moderation = Moderation(
            api=self._api,
            sessions=self._sessions,
            event_ids={title: stored["eventId"] for (_, title), stored in self._stored.items()},
            administrator=self._administrator,
        )
        await moderation.seed_cases()
        if self._settings.payout_mode != "none":
            await moderation.seed_verifications()
        _print_progress("reports and verification requests")

    async def _seed_account(self, account: DemoAccount) -> bool:
        """Sign in, registering the account if necessary. Return whether it is new."""
        login = {"username": account.username, "password": PASSWORD}
        response = await self._api.call("POST", "users/login", json=login, expected={200, 401})
        new = response.status_code == httpx.codes.UNAUTHORIZED
        if new:
            body = {**login, "email": account.email, "role": account.role}
            response = await self._api.call(
                "POST", "users/register", json=body, expected={201, 400}
            )
            if response.status_code == httpx.codes.BAD_REQUEST:
                # An earlier attempt created the account, but its response was lost.
                response = await self._api.call("POST", "users/login", json=login, expected={200})
        fields = response.json()
        session = Session(fields["id"], {"Authorization": f"Bearer {fields['accessToken']}"})
        # Check existing accounts too, because an earlier run may have been interrupted here.
        if "/default." in fields["profile"]["avatar"] and not fields["profile"].get("bio"):
            await self._seed_profile(account, session)
        self._sessions[account.username] = session
        return new

    async def _seed_profile(self, account: DemoAccount, session: Session) -> None:
        domain = account.name.lower().replace(" ", "") + ".example"
        birth = f"{account.birth_year}-06-15T00:00:00.000Z" if account.birth_year else None
        body = {
            "accountDTO": {
                "darkMode": True,
                "language": account.language,
                "birthDate": birth,
                "interests": list(account.interests),
            },
            "profileDTO": {
                "name": account.name,
                "bio": account.bio,
                "contacts": [f"https://{domain}"] if account in ORGANIZATIONS else [],
            },
        }
        path = f"users/{session.id}"
        await self._api.call("PUT", path, json=body, headers=session.headers, expected={204})
        picture = await asyncio.wrap_future(RENDERER.submit(artwork.avatar, account))
        files = {"avatar": ("image.jpg", picture, "image/jpeg")}
        await self._api.call(
            "POST", f"{path}/avatar", files=files, headers=session.headers, expected={200}
        )

    async def _load_events(self, username: str) -> None:
        organizer = self._sessions[username]
        for page in range(MAX_PAGES):
            query = {"organizationId": organizer.id, "limit": PAGE_SIZE, "offset": page * PAGE_SIZE}
            results = await self._api.get("events/search", organizer, **query)
            for stored in results["items"]:
                # The nights of a series share a title. Only the earliest is a demo event.
                self._stored.setdefault((username, stored.get("title", "")), stored)
            if not results["hasMore"]:
                break

    async def _save_venues(self, username: str) -> None:
        organizer = self._sessions[username]
        if (await self._api.get("events/venues", organizer))["items"]:
            return
        for venue in {event.venue for event in self._events if event.organizer == username}:
            path = f"events/venues/{uuid.uuid4()}"
            body = {"location": venue.location, "timeZone": venue.city.time_zone}
            await self._api.call("PUT", path, json=body, headers=organizer.headers, expected={200})

    async def _set_up_seller(self, account: DemoAccount) -> None:
        session = self._sessions[account.username]
        can_charge = await sellers.set_up(self._api, self._settings, account, session)
        self._can_charge[account.username] = can_charge
        if not can_charge:
            _print_progress(f"{account.username} has no payout account: skipping paid tickets")
        elif self._settings.requires_seller_approval:
            self._can_charge[account.username] = False
            _print_progress(f"{account.username} needs approval: skipping paid tickets")

    async def _seed_events(self, *states: str) -> None:
        await asyncio.gather(
            *(self._seed_event(event) for event in self._events if event.state in states)
        )

    async def _seed_event(self, event: DemoEvent) -> None:
        """Create an event, or finish one that an interrupted run left incomplete."""
        key = event.organizer, event.title
        is_new = key not in self._stored
        if is_new:
            self._stored[key] = await self._create(event)
            self._new_events += 1
        stored = self._stored[key]
        if not is_new and stored["status"] != "PUBLISHED":
            return
        event_id = stored["eventId"]
        # Accept collaboration invitations. A 404 means that a demo user has declined.
        for username in event.collaborators:
            path = f"events/{event_id}/collaboration"
            headers = self._sessions[username].headers
            await self._api.call("PUT", path, headers=headers, expected={204, 404})
        start = datetime.fromisoformat(stored["date"]).replace(tzinfo=UTC)
        sale = Sale(
            api=self._api,
            sessions=self._sessions,
            event=event,
            event_id=event_id,
            start=start,
            settings=self._settings,
            can_charge=self._can_charge[event.organizer],
        )
        new_orders = await sale.run()
        self._new_orders += new_orders
        if event.door:
            await door.set_up(self._api, event.door, event_id, self._sessions[event.organizer])
            await box_office.set_up(self._api, event_id, self._sessions[event.organizer])
        if is_new and event.selling_tools:
            await SellingToolsSeed(sale, event.selling_tools).run()
        if is_new:
            await tables.set_up(sale)
            await attendees.add_bars(self._api, event.bars, self._sessions[event.organizer])
        await series.set_up(self._api, event.title, event_id, self._sessions[event.organizer])
        if event.state == "cancelled":
            headers = await self._api.stepped_up(self._sessions[event.organizer])
            await self._api.call("DELETE", f"events/{event_id}", headers=headers, expected={200})
        if is_new and event.state in {"running", "upcoming"} and not event.unlisted:
            await interactions.like(self._api, event, event_id, self._sessions)
        if is_new and event.organizer == SHOWCASE_ORGANIZATION and not self._is_backdated:
            await interactions.view_page(self._api, event, event_id)

    async def _create(self, event: DemoEvent) -> Any:
        organizer = self._sessions[event.organizer]
        plan = backdated_schedule_of if self._is_backdated else schedule_of
        advertised = schedule = plan(event, datetime.now(UTC))
        flyer = await asyncio.wrap_future(RENDERER.submit(artwork.flyer, event, advertised))
        if event.state in {"running", "past"}:
            # Read the clock again, because slow rendering could have used up the start delay.
            schedule = schedule_of(event, datetime.now(UTC))
        acts = set_times(event, advertised if self._is_backdated else schedule)
        body = event_input(event, schedule) | {
            "lineup": [act | {"artistId": self._artist_ids.get(act["name"] or "")} for act in acts],
            "creatorId": organizer.id,
            "collaboratorIds": [self._sessions[username].id for username in event.collaborators],
        }
        files = {"event": (None, json.dumps(body)), "poster": ("flyer.jpg", flyer, "image/jpeg")}
        # The events service rejects collaborators whose accounts it has not replicated yet.
        retry_on = {400} if event.collaborators else ()
        response = await self._api.post_when_replicated(
            "events/", organizer, retry_on=retry_on, files=files
        )
        self._api.journal.add(
            "event",
            response.json()["eventId"],
            creator_id=organizer.id,
            seeded_start=schedule.start,
            start=advertised.start,
            end=advertised.end,
            night=advertised.night,
        )
        return body | response.json()

    async def _seed_reviews(self, event: DemoEvent) -> int:
        event_id = self._stored[event.organizer, event.title]["eventId"]
        organizer = self._sessions[event.organizer]
        count = 0
        for username, review in event.reviews.items():
            member = self._sessions[username]
            count += await interactions.post_review(self._api, review, event_id, member, organizer)
        return count


def event_input(event: DemoEvent, schedule: Schedule) -> dict[str, Any]:
    """Return an event in the format of the events API, without its organizers and line-up."""
    return {
        "status": "DRAFT" if event.state == "draft" else "PUBLISHED",
        "title": event.title,
        "description": event.description,
        "tags": event.tags,
        "date": schedule.start.astimezone(UTC).replace(tzinfo=None).isoformat(),
        "endDate": schedule.end.astimezone(UTC).replace(tzinfo=None).isoformat(),
        "timeZone": event.venue.city.time_zone,
        "location": event.venue.location,
        "minimumAge": event.minimum_age,
        "lastEntry": event.last_entry,
        "dressCode": event.dress_code,
        "accessibility": event.venue.accessibility,
        "unlisted": event.unlisted,
    }


async def seed(
    gateway: str,
    wait: float,
    host: str,
    source: str | None,
    journal: Path | None,
    *,
    admin_token: str,
) -> None:
    """Wait for the API to become ready, then load the demo data.

    Args:
        gateway: URL to connect to.
        wait: seconds to wait for readiness.
        host: Host header to send, if it differs from the host in `gateway`.
        source: local IP address to connect from, or ``None`` for any.
        journal: file in which to list the new records, if the caller will backdate them.
        admin_token: an administrator's access token, or an empty string to decide nothing.

    Raises:
        SeedError: the API is not ready in time, or rejects a request.
    """
    transport = httpx.AsyncHTTPTransport(local_address=source)
    # Seeding saturates a small machine. Background requests do not raise the latency alert.
    headers = {"Priority": "u=7"}
    if host:
        headers["Host"] = host
    async with httpx.AsyncClient(headers=headers, transport=transport) as client:
        await _wait_until_ready(client, gateway, wait)
        api = Api(gateway, client, Journal(journal))
        admin_headers = {"Authorization": f"Bearer {admin_token}"}
        administrator = Session("", admin_headers) if admin_token else None
        await Seed(api, await sellers.load_settings(api), administrator).run()


async def _wait_until_ready(client: httpx.AsyncClient, gateway: str, wait: float) -> None:
    deadline = time.monotonic() + wait
    while True:
        try:
            # Use HEAD, so that failures during startup do not count against the gateway's SLO.
            responses = [
                await client.head(f"{gateway.rstrip('/')}/api/{name}/health/ready", timeout=5)
                for name in SERVICES
            ]
        except httpx.HTTPError as error:
            last_error = repr(error)
        else:
            if all(response.is_success for response in responses):
                return
            last_error = ", ".join(str(response.status_code) for response in responses)
        if time.monotonic() > deadline:
            raise SeedError(f"{gateway} is not ready within {wait:g} s: {last_error}")
        await asyncio.sleep(0.5)


def _print_progress(message: str) -> None:
    sys.stdout.write(f"  {message}\n")
    sys.stdout.flush()
