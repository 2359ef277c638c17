"""Helpers for the tests of moderation and verification."""

import json
from typing import Any

import httpx

from in_process.backend import Backend
from services.contracts.messages import ActionAudited


def error_of(response: httpx.Response) -> tuple[int, str | None]:
    return response.status_code, response.json().get("code")


async def audit_entries(backend: Backend, actor_id: str) -> list[dict[str, Any]]:
    """Return the audit entries that ticketing has published for an actor, oldest first."""
    rows = backend.databases["ticketing"]["outbox"].find({"routingKey": ActionAudited.routing_key})
    entries = [json.loads(row["body"])["payload"] async for row in rows.sort("createdAt")]
    return [entry for entry in entries if entry.get("actorId") == actor_id]
