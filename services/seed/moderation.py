"""Files the demo's reports and verification requests, and decides some as an administrator."""

from collections.abc import Mapping
from dataclasses import dataclass

from services.contracts.moderation import review_target_id
from services.seed.api import Api, Session
from services.seed.demo_accounts import ORGANIZATIONS
from services.seed.events import demo_events

WAITING_ORGANIZATION = "marmaladetransit"
REPORTED_ORGANIZATION = "kiezfalter"
REPORTED_EVENT = "Amen Motorway"
DECIDED_EVENT = "Pound Bin Beats"
# This measure hides nothing, so visitors see the whole demo.
DECISION = {
    "measures": [{"type": "hold-payouts", "scope": "target"}],
    "facts": "The venue could not confirm the booking. The payout is on hold until it does.",
    "ground": "fraud",
    "basis": "terms",
    "reference": "Organizer responsibilities",
}


@dataclass(frozen=True, kw_only=True)
class Moderation:
    """Loads the moderation data that does not exist yet.

    Args:
        api: The API client.
        sessions: The demo accounts by username.
        event_ids: The IDs of the demo events by title.
        administrator: Without an administrator, all cases and requests stay open.
    """

    api: Api
    sessions: Mapping[str, Session]
    event_ids: Mapping[str, str]
    administrator: Session | None

    async def seed_cases(self) -> None:
        """Report two events, a profile and a review, and decide one of the cases."""
        await self._report(
            "henry_v",
            ("event", self.event_ids[REPORTED_EVENT]),
            "intellectual-property",
            "The flyer copies a design of mine, and I did not give permission.",
        )
        await self._report(
            "selin",
            ("profile", self.sessions[REPORTED_ORGANIZATION].id),
            "impersonation",
            "A collective in Neukölln has the same name. I am not sure that this is their profile.",
        )
        reviewed = next(event for event in demo_events() if event.reviews)
        author = self.sessions[next(iter(reviewed.reviews))]
        await self._report(
            "niamh",
            ("review", review_target_id(self.event_ids[reviewed.title], author.id)),
            "spam",
            "This reads like an advertisement written by a friend of the organizer.",
        )
        await self._report(
            "dayo",
            ("event", self.event_ids[DECIDED_EVENT]),
            "fraud",
            "I called the venue, and they have no booking for this date.",
        )
        if self.administrator:
            await self._decide(self.administrator, self.event_ids[DECIDED_EVENT])

    async def _report(
        self, username: str, target: tuple[str, str], ground: str, explanation: str
    ) -> None:
        reporter = self.sessions[username]
        path = "users/moderation/reports"
        if (await self.api.get(path, reporter))["items"]:
            return
        target_type, target_id = target
        body = {
            "targetType": target_type,
            "targetId": target_id,
            "ground": ground,
            "explanation": explanation,
            "goodFaith": True,
        }
        # The review does not exist if the seed could not pay for its author's ticket.
        await self.api.call("POST", path, json=body, headers=reporter.headers, expected={201, 404})

    async def _decide(self, administrator: Session, event_id: str) -> None:
        cases = await self.api.get(
            "users/admin/cases", administrator, status="open", targetType="event", targetId=event_id
        )
        for case in cases["items"]:
            await self.api.call(
                "POST",
                f"users/admin/cases/{case['id']}/decisions",
                json={**DECISION, "version": case["version"]},
                headers=administrator.headers,
                expected={201, 409},
            )

    async def seed_verifications(self) -> None:
        """Request the verification of every seller, and approve all requests but one."""
        for account in ORGANIZATIONS:
            if account.seller is None:
                continue
            session = self.sessions[account.username]
            path = f"ticketing/organizations/{session.id}/seller"
            if not (await self.api.get(path, session)).get("verification"):
                # Details that an older release stored can fail the current validation.
                await self.api.call(
                    "POST", f"{path}/verification", headers=session.headers, expected={200, 400}
                )
            if self.administrator and account.username != WAITING_ORGANIZATION:
                await self._approve(self.administrator, session.id)

    async def _approve(self, administrator: Session, organization_id: str) -> None:
        path = "ticketing/admin/verifications"
        requests = await self.api.get(
            path, administrator, verificationState="pending", organizerId=organization_id
        )
        for request in requests["items"]:
            await self.api.call(
                "POST",
                f"{path}/{organization_id}/decision",
                json={"decision": "approve", "fingerprint": request["fingerprint"]},
                headers=administrator.headers,
                expected={200, 409},
            )
