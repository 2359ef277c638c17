"""HTTP routes, and request and response bodies, of API keys."""

from datetime import timedelta
from typing import Annotated, Literal

import msgspec
from litestar import Controller, delete, get, post
from litestar.datastructures import CacheControlHeader
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.contracts import texts
from services.contracts.api_keys import KEY_PERMISSIONS, LOOKUP_PATH, KeyLookup, KeyQuery
from services.contracts.errors import InvalidError
from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    AnyRequest,
    Caller,
    reject_unknown_parameters,
)
from services.kit.http.personal_data import check_service
from services.kit.http.schemas import Input, Timestamp, View, about
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import instant_text
from services.users.application.api_keys import models
from services.users.application.api_keys.models import KeyTerms
from services.users.application.api_keys.use_cases import ApiKeyUseCases, KeyState
from services.users.application.team_models import MAX_EVENTS, valid_event_limit

ApiKeys = NamedDependency[ApiKeyUseCases]
MANAGES_KEYS = team_permission(Permission.MANAGE_INTEGRATIONS)
PERMISSION_NAMES = sorted(map(str, KEY_PERMISSIONS))
PermissionName = Annotated[
    str, msgspec.Meta(max_length=40, extra_json_schema={"x-extensible-enum": PERMISSION_NAMES})
]
EventId = Annotated[str, msgspec.Meta(max_length=64)]


class ApiKeyInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A new API key."""

    name: Annotated[
        str,
        msgspec.Meta(min_length=1, max_length=models.MAX_NAME),
        about("The tool that uses the key. The audit log shows this name.", "Accounting"),
    ]
    permissions: Annotated[
        list[PermissionName],
        msgspec.Meta(min_length=1, max_length=len(PERMISSION_NAMES)),
        about("Team permissions, all of which the caller must have.", ["read-orders"]),
    ]
    event_ids: Annotated[
        Annotated[list[EventId], msgspec.Meta(min_length=1, max_length=MAX_EVENTS)] | None,
        about(
            "The events to limit the key to. Omit it for all events.",
            ["6b1f0c1e-52c7-4c0b-9a55-3d1d2f7e8a90"],
        ),
    ] = None
    expires_in_days: Annotated[
        int, msgspec.Meta(ge=1, le=models.MAX_DAYS), about("Days until the key expires.", 90)
    ] = models.MAX_DAYS
    requests_per_minute: Annotated[
        int,
        msgspec.Meta(ge=1, le=models.MAX_REQUESTS_PER_MINUTE),
        about("The key's rate limit, for all services together.", 60),
    ] = models.DEFAULT_REQUESTS_PER_MINUTE

    def terms(self) -> KeyTerms:
        """Validate the name, the permissions and the event limit."""
        if not KEY_PERMISSIONS.issuperset(self.permissions):
            message = f"permissions: expected any of {', '.join(PERMISSION_NAMES)}"
            raise InvalidError(message, field="permissions")
        if self.event_ids is not None and Permission.MANAGE_AUDIENCE in self.permissions:
            message = f"permissions: {Permission.MANAGE_AUDIENCE} cannot be limited to events"
            raise InvalidError(message, field="permissions")
        return KeyTerms(
            name=texts.line("name", self.name, models.MAX_NAME),
            permissions=frozenset(map(Permission, self.permissions)),
            event_ids=valid_event_limit(self.event_ids),
            lifetime=timedelta(days=self.expires_in_days),
            requests_per_minute=self.requests_per_minute,
        )


class ApiKeyView(View, frozen=True, kw_only=True):
    """An API key."""

    id: Annotated[str, about("ID of the key. It is not a secret.")]
    organization_id: Annotated[str, about("ID of the organization that the key acts for.")]
    name: Annotated[str, about("The tool that uses the key.")]
    secret: Annotated[
        str | None, about("The bearer token. Only the response that creates the key has it.")
    ] = None
    hint: Annotated[str, about("The last characters of the secret.")]
    status: Annotated[
        Literal["active", "paused", "expired"], about("Only an active key is accepted.")
    ]
    permissions: Annotated[
        list[PermissionName], about("The key's permissions that its creator still has.")
    ]
    event_ids: Annotated[
        list[str] | None, about("The events that the key is limited to, or null for all events.")
    ]
    requests_per_minute: Annotated[int, about("The key's rate limit.")]
    creator_id: Annotated[str, about("User ID of a team member, or of the organization.")]
    creator_name: Annotated[str, about("Display name of the creator.")]
    created_at: Annotated[Timestamp, about("When the key was created.")]
    expires_at: Annotated[Timestamp, about("When the key expires.")]
    last_used_at: Annotated[
        Timestamp | None, about("The last use, accurate to a minute. Absent for an unused key.")
    ] = None


class ApiKeyList(View, frozen=True):
    """An organization's API keys."""

    keys: Annotated[list[ApiKeyView], about("All keys that are not revoked, oldest first.")]


def _key_view(state: KeyState, secret: str | None = None) -> ApiKeyView:
    key = state.key
    return ApiKeyView(
        id=key.id,
        organization_id=key.organization_id,
        name=key.name,
        secret=secret,
        hint=key.hint,
        status="expired" if state.is_expired else "paused" if state.is_paused else "active",
        permissions=sorted(state.permissions),
        event_ids=None if key.event_ids is None else list(key.event_ids),
        requests_per_minute=key.requests_per_minute,
        creator_id=key.created_by,
        creator_name=state.creator.profile.name,
        created_at=instant_text(key.created_at),
        expires_at=instant_text(key.expires_at),
        last_used_at=instant_text(key.last_used_at) if key.last_used_at else None,
    )


@post(LOOKUP_PATH, status_code=200, include_in_schema=False, security=BEARER)
async def look_up_api_key(
    request: AnyRequest, data: JSONBody[KeyQuery], caller: Caller, api_keys: ApiKeys
) -> KeyLookup:
    """Count a key's request, and return what the key may do. Requires a service token."""
    check_service(request, caller)
    return KeyLookup(await api_keys.use(data.digest))


class ApiKeyController(Controller):
    """Routes with which an organization, its owners and its managers manage API keys."""

    path = "/organizations/{organization_id:str}/api-keys"
    tags = ("api keys",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        opt=MANAGES_KEYS,
        responses=documented(400),
        operation_id="listApiKeys",
        summary="List API keys",
    )
    async def list_keys(
        self, organization_id: FromPath[str], caller: Caller, api_keys: ApiKeys
    ) -> ApiKeyList:
        """Return the organization's keys, which are at most 20, without their secrets."""
        states = await api_keys.list_keys(caller, organization_id)
        return ApiKeyList([_key_view(state) for state in states])

    @post(
        opt=MANAGES_KEYS,
        cache_control=CacheControlHeader(no_store=True),
        responses=documented(
            400, 404, codes={403: ["step-up-required"], 409: ["too-many-api-keys"]}
        ),
        operation_id="createApiKey",
        summary="Create an API key",
    )
    async def create(
        self,
        organization_id: FromPath[str],
        data: JSONBody[ApiKeyInput],
        caller: Caller,
        api_keys: ApiKeys,
    ) -> ApiKeyView:
        """Return the key with its secret, which cannot be read again, and email the owners.

        Send the secret as a bearer token to the operations that have `x-open-to-api-keys`.
        """
        return _key_view(*await api_keys.create(caller, organization_id, data.terms()))

    @delete(
        "/{key_id:str}",
        opt={**MANAGES_KEYS, **ALLOWS_SUSPENDED},
        responses=documented(400),
        operation_id="revokeApiKey",
        summary="Revoke an API key",
    )
    async def revoke(
        self,
        organization_id: FromPath[str],
        key_id: FromPath[str],
        caller: Caller,
        api_keys: ApiKeys,
    ) -> None:
        """Reject the key's next request in every service. Also succeeds for an unknown key."""
        await api_keys.revoke(caller, organization_id, key_id)
