"""Routes for the hosts of an event's guest list."""

from typing import Annotated, TypedDict

from litestar import Controller, delete, get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody
from msgspec import Meta

from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import Parameters, described, documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.schemas import Input, View, about
from services.kit.http.teams import team_permission
from services.ticketing.core.domain.scopes import ScopeKind, from_key, kind_of
from services.ticketing.core.http.money_schemas import EXAMPLE_ID
from services.ticketing.guest_hosts.application import HostUseCases
from services.ticketing.guest_hosts.domain import MAX_ALLOWANCE, MAX_NAME, HostUsage

Hosts = NamedDependency[HostUseCases]
ALLOWANCE = "Most people on the list of one event, including plus-ones. Absent for no limit."


class GuestHostInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A host to add or change."""

    name: Annotated[str, Meta(max_length=MAX_NAME), about("Name of the host.", "DJ Mia")]
    allowance: Annotated[
        Annotated[int, Meta(ge=0, le=MAX_ALLOWANCE)] | None, about(ALLOWANCE, 10)
    ] = None
    scope: Annotated[
        ScopeKind, about("Applies the host to the event, its series or all events.", "event")
    ] = "event"


class GuestHostIdView(View, frozen=True, kw_only=True):
    """A host that was added or changed."""

    id: Annotated[str, about("ID of the host.")]


class GuestHostView(GuestHostIdView, frozen=True, kw_only=True):
    """A host, and the host's guests at one event."""

    name: Annotated[str, about("Name of the host.")]
    scope: Annotated[ScopeKind, about("The events that the host applies to.")]
    allowance: Annotated[int | None, about(ALLOWANCE)] = None
    people: Annotated[int, about("Number of people on the list, including plus-ones.")]
    arrived: Annotated[int, about("Number of those people who were checked in.")]


class GuestHostList(View, frozen=True):
    """The hosts of an event."""

    items: Annotated[list[GuestHostView], about("The hosts, in the order of their names.")]
    is_in_series: Annotated[bool, about("Whether a host can have the scope `series`.")]


class GuestHostController(Controller):
    """The people who may put guests on an event's list."""

    path = "/events/{event_id:str}/guest-hosts"
    tags = ("guests",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        responses=documented(400, 401, 403, 404, 503),
        summary="List guest list hosts",
        operation_id="listGuestHosts",
        opt=team_permission(Permission.MANAGE_DOOR),
    )
    async def list_hosts(
        self, event_id: FromPath[str], caller: Caller, guest_hosts: Hosts
    ) -> GuestHostList:
        """Return the hosts of the event, its series and its creator, with their guests.

        Of several hosts with the same name, the one with the narrowest scope applies.
        """
        usage, event = await guest_hosts.list_by_event(caller, event_id)
        return GuestHostList([_view(item) for item in usage], bool(event.series_id))

    @post(
        status_code=200,
        responses=documented(400, 401, 403, 404, 409, 503),
        summary="Set a guest list host",
        operation_id="setGuestHost",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def save(
        self,
        event_id: FromPath[str],
        data: JSONBody[GuestHostInput],
        caller: Caller,
        guest_hosts: Hosts,
    ) -> GuestHostIdView:
        """Add a host, or replace the allowance of the scope's host with this name.

        A lower allowance removes no guest. A member who is limited to some events can use only the
        scope `event`.
        """
        host = await guest_hosts.save(caller, event_id, data.scope, data.name, data.allowance)
        return GuestHostIdView(id=host.id)

    @delete(
        "/{host_id:str}",
        responses=documented(400, 401, 403, 404, 503),
        summary="Remove a guest list host",
        operation_id="removeGuestHost",
        opt=team_permission(Permission.EDIT_EVENTS),
    )
    async def remove(
        self, event_id: FromPath[str], host_id: FromPath[str], caller: Caller, guest_hosts: Hosts
    ) -> None:
        """Remove a host from all events of the host's scope. The guests stay on their lists."""
        await guest_hosts.delete(caller, event_id, host_id)


def _view(usage: HostUsage) -> GuestHostView:
    return GuestHostView(
        id=usage.host.id,
        name=usage.host.name,
        scope=kind_of(from_key(usage.host.event_id)),
        allowance=usage.host.allowance,
        people=usage.people,
        arrived=usage.arrived,
    )


ROUTES = (GuestHostController,)
PARAMETERS: Parameters = {"host_id": described("Host ID.", f"host_{EXAMPLE_ID}", format="id")}


class Dependencies(TypedDict):
    """The objects that this package provides to route handlers, by argument name."""

    guest_hosts: HostUseCases
