"""Reads the emails of security notices and objects to them, on the in-process backend."""

from typing import Any

import httpx

from client import Person, eventually
from in_process.backend import Backend
from services.contracts.moderation import NOTICE_EMAIL_PATH
from services.users.storage.security_notices import COLLECTION


async def notice_email(backend: Backend, recipient: Person, kind: str) -> Any:
    """Wait for a notice to a user, and return the email for the newest one of its kind."""
    notices = backend.databases["users"][COLLECTION]
    query = {"recipientIds": recipient.id, "kind": kind}
    notice = await eventually(lambda: notices.find_one(query, sort=[("createdAt", -1)]))
    path = NOTICE_EMAIL_PATH.format(notice_id=f"security:{notice['_id']}:{recipient.id}")
    response = await backend.users("POST", path, headers=await backend.service())
    return response.raise_for_status().json()


async def object_to(backend: Backend, email: Any) -> httpx.Response:
    """Follow the link in a notice's email and object to the change."""
    path, _, token = email["linkPath"].partition("#")
    return await backend.users("POST", f"{path}/objection", json={"token": token})
