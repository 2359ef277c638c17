"""Reports content and handles cases through the API."""

import uuid
from dataclasses import dataclass
from typing import Any

import httpx

from client import PASSWORD, Client, Person, random_ip_header
from in_process.backend import Backend
from services.contracts.moderation import NOTICE_EMAIL_PATH

FACTS = "The venue {does} not exist."


def body_of(response: httpx.Response) -> Any:
    assert response.is_success, response.text
    return response.json()


def error_of(response: httpx.Response) -> tuple[int, str]:
    return response.status_code, response.json().get("code")


async def report(
    client: Client,
    target_type: str,
    target_id: str,
    headers: dict[str, str] | None = None,
    **fields: object,
) -> httpx.Response:
    body = {
        "targetType": target_type,
        "targetId": target_id,
        "ground": "fraud",
        "explanation": "Visit spam.example",
        "goodFaith": True,
        "name": "Wanda Witness",
        "email": f"{uuid.uuid4().hex}@example.com",
        **fields,
    }
    headers = random_ip_header() | (headers or {})
    return await client.users("POST", "/moderation/reports", json=body, headers=headers)


async def outcome(client: Client, receipt: Any) -> Any:
    path = f"/moderation/reports/{receipt['id']}/status"
    return body_of(await client.users("POST", path, json={"token": receipt["token"]}))["outcome"]


async def appeal(
    client: Client, person: Person, decision_id: str, text: str = "A mistake."
) -> httpx.Response:
    path = f"/moderation/decisions/{decision_id}/appeal"
    return await client.users("POST", path, json={"text": text}, headers=person.auth)


async def register_with_address(client: Client, email: str) -> Person:
    name = f"u-{uuid.uuid4().hex[:10]}"
    body = {"username": name, "email": email, "password": PASSWORD, "role": "organization"}
    user = body_of(await client.users("POST", "/register", json=body, headers=random_ip_header()))
    return Person(user["id"], name, email, body["role"], user["accessToken"], user["refreshToken"])


async def notice_count(backend: Backend, notice_id: str) -> int:
    return await backend.databases["users"]["outbox"].count_documents({"key": notice_id})


async def notice(backend: Backend, notice_id: str) -> httpx.Response:
    """Assert that a notice was published once, and request its email."""
    assert await notice_count(backend, notice_id) == 1
    path = NOTICE_EMAIL_PATH.format(notice_id=notice_id)
    return await backend.users("POST", path, headers=await backend.service())


async def enforced(backend: Backend, user_id: str) -> set[str]:
    """Return the measures against an account, and assert that ticketing has the same ones."""
    await backend.enforce_restrictions()
    own, copied = [
        await backend.running_service(name).app.state.restrictions.measures("profile", user_id)
        for name in ("users", "ticketing")
    ]
    assert own == copied
    return set(own)


@dataclass
class Administrator:
    """Calls the admin routes of the users service."""

    client: Client
    person: Person

    async def get(self, path: str, **params: str) -> httpx.Response:
        headers = self.person.auth
        return await self.client.users("GET", f"/admin{path}", params=params, headers=headers)

    async def post(self, path: str, **body: object) -> httpx.Response:
        return await self.client.users("POST", f"/admin{path}", json=body, headers=self.person.auth)

    async def items(self, path: str, **params: str) -> Any:
        return body_of(await self.get(path, **params))["items"]

    async def case_of(self, target_id: str) -> Any:
        (case,) = await self.items("/cases", targetId=target_id)
        return body_of(await self.get(f"/cases/{case['id']}"))

    async def open(self, target_type: str, target_id: str) -> Any:
        return body_of(await self.post("/cases", targetType=target_type, targetId=target_id))

    async def decide(
        self, case: Any, *measures: str, scope: str = "owner", **fields: object
    ) -> httpx.Response:
        return await self.post(
            f"/cases/{case['id']}/decisions",
            version=case["version"],
            measures=[{"type": measure, "scope": scope} for measure in measures],
            facts=FACTS,
            ground="fraud",
            basis="terms",
            reference="Section 4",
            **fields,
        )

    async def resolve(self, target_id: str, verdict: str) -> Any:
        """Uphold or reverse the first decision about a target."""
        case = await self.case_of(target_id)
        path = f"/cases/{case['id']}/decisions/{case['decisions'][-1]['id']}/resolution"
        body = {"version": case["version"], "outcome": verdict, "explanation": "Checked again."}
        return body_of(await self.post(path, **body))
