"""The base class of the routes under ``/admin``, which records what their callers see (ADR 95)."""

import re
from collections.abc import Iterator
from http import HTTPStatus
from types import MappingProxyType
from urllib.parse import parse_qsl

import msgspec
from litestar import Controller, Request
from litestar.middleware import ASGIMiddleware
from litestar.types import ASGIApp, Message, Receive, Scope, Send

from services.kit import audit
from services.kit.http.api_docs.openapi import ADMIN_TAG
from services.kit.http.app import BEARER, AnyRequest, reject_unknown_parameters, staff_only
from services.kit.http.error_responses import exception_handler, problem
from services.kit.identity.verifier import Identity
from services.kit.runtime import security_log

# Route option: support agents may call this route too.
OPEN_TO_SUPPORT = MappingProxyType({"is_open_to_support": True})
# Route option: the response says nothing about a person, so it needs no audit entry.
NO_PERSONAL_DATA = MappingProxyType({"has_no_personal_data": True})
# A UUID or a hexadecimal ID, with a prefix such as `order_`. Any
# other parameter can be a name or an email address.
GENERATED_ID = re.compile(r"(?:[a-z]+_){0,2}[0-9a-f-]{24,64}")
ID_FIELD = re.compile(r"id|key|.+Id")


class StaffRecorder(ASGIMiddleware):
    """Logs each request, and withholds its response until the read is in the audit log.

    Writes count as reads if they return a body, because repeating a write can change nothing.
    """

    async def handle(self, scope: Scope, receive: Receive, send: Send, next_app: ASGIApp) -> None:
        """Handle a request to an admin route."""
        messages: list[Message] = []

        async def withhold(message: Message) -> None:
            messages.append(message)

        await next_app(scope, receive, withhold)
        try:
            await _record(scope, messages)
        except Exception as error:  # noqa: BLE001 - the route's exception handler has finished
            request: AnyRequest = Request(scope)
            response = exception_handler(problem)(request, error)
            await response.to_asgi_response(None, request)(scope, receive, send)
            return
        for message in messages:
            await send(message)


async def _record(scope: Scope, messages: list[Message]) -> None:
    start = next(message for message in messages if message["type"] == "http.response.start")
    status = start["status"]
    caller: Identity | None = scope.get("auth")
    # The exception handler logs denials.
    if caller is None or status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN}:
        return
    route = f"{scope.get('method')} {scope['path_template']}"
    requested_ids = _requested_ids(scope)
    security_log.event(
        "staff request", account_id=caller.user_id, route=route, status=status, ids=requested_ids
    )
    body = b"".join(part["body"] for part in messages if part["type"] == "http.response.body")
    shows_data = status < HTTPStatus.BAD_REQUEST and body not in {b"", b"null"}
    if not shows_data or scope["route_handler"].opt.get("has_no_personal_data"):
        return
    is_json = dict(start["headers"]).get(b"content-type", b"").startswith(b"application/json")
    record_ids = [*requested_ids, *(_shown_ids(msgspec.json.decode(body)) if is_json else ())]
    state = scope["litestar_app"].state
    await state.transaction(lambda: audit.record_read(state.outbox, caller, route, record_ids))


def _requested_ids(scope: Scope) -> list[str]:
    query = parse_qsl(scope["query_string"].decode("latin-1"))
    values = [*map(str, scope["path_params"].values()), *(value.strip() for _, value in query)]
    return [value for value in values if GENERATED_ID.fullmatch(value)]


def _shown_ids(value: object, field: str = "") -> Iterator[str]:
    """Yield the values of the ID fields of a JSON document, at any depth."""
    if isinstance(value, dict):
        for name, member in value.items():
            yield from _shown_ids(member, name)
    elif isinstance(value, list):
        for item in value:
            yield from _shown_ids(item, field)
    elif isinstance(value, str) and value and ID_FIELD.fullmatch(field):
        yield value


class AdminController(Controller):
    """Routes that only administrators with a second factor can call. See `OPEN_TO_SUPPORT`."""

    path = "/admin"
    tags = (ADMIN_TAG,)
    security = BEARER
    guards = (staff_only, reject_unknown_parameters)
    middleware = (StaffRecorder(),)
