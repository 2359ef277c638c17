"""Routes for an event's door rules, devices, live view and scan log."""

from litestar import Controller, delete, get, post, put
from litestar.params import FromPath, FromQuery, JSONBody

from services.contracts import texts
from services.contracts.teams import Permission
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    OPEN_TO_GUESTS,
    Caller,
    reject_unknown_parameters,
)
from services.kit.http.expensive_reads import DEEP_PAGES, ExpensiveRead
from services.kit.http.paging import cursor_window
from services.kit.http.teams import team_permission
from services.kit.runtime.clock import instant_text
from services.ticketing.core.http.budgets import DOOR_READS
from services.ticketing.core.http.parameters import Number
from services.ticketing.core.http.upgrade import UpgradeDependency
from services.ticketing.door.application.management import ListedDevice
from services.ticketing.door.domain.devices import PAIRING_LIFETIME
from services.ticketing.door.http import organizer_schemas as schemas
from services.ticketing.door.http.devices import Door

# The tickets of a suspended organization stay valid, so it can still run the door.
MANAGE_DOOR = {**team_permission(Permission.MANAGE_DOOR), **ALLOWS_SUSPENDED}


class DoorController(Controller):
    """Routes for the event's creator and collaborators."""

    path = "/events/{event_id:str}/door"
    tags = ("door",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @get(
        "/rules",
        opt=MANAGE_DOOR,
        responses=documented(400, 404),
        summary="Get door rules",
        operation_id="getDoorRules",
    )
    async def get_rules(
        self, event_id: FromPath[str], caller: Caller, door: Door
    ) -> schemas.DoorRulesView:
        """Return an event's gates, entry times, re-entry rule and venue capacity."""
        return schemas.rules_view(await door.management.get_settings(caller, event_id))

    @put(
        "/rules",
        opt=MANAGE_DOOR,
        responses=documented(
            404, codes={400: ["event-has-orders"], 409: ["gate-in-use", "gate-taken"]}
        ),
        summary="Set door rules",
        operation_id="setDoorRules",
    )
    async def set_rules(
        self,
        event_id: FromPath[str],
        data: JSONBody[schemas.DoorRulesInput],
        caller: Caller,
        door: Door,
    ) -> schemas.DoorRulesView:
        """Replace an event's door rules, as its creator. Devices apply them at their next sync."""
        settings = data.settings(event_id)
        return schemas.rules_view(await door.management.set_settings(caller, settings))

    @post(
        "/devices",
        opt={**team_permission(Permission.MANAGE_DOOR, allows_keys=False), **ALLOWS_SUSPENDED},
        responses=documented(
            404,
            codes={403: ["step-up-required"], 409: ["gate-taken", "device-limit", "door-closed"]},
        ),
        summary="Add a door device",
        operation_id="addDoorDevice",
    )
    async def add_device(
        self,
        event_id: FromPath[str],
        data: JSONBody[schemas.DoorDeviceInput],
        caller: Caller,
        door: Door,
        upgrade: UpgradeDependency,
    ) -> schemas.DoorNewDeviceView:
        """Add a device, and return a pairing link that works once within 15 minutes."""
        name = texts.line("name", data.name, schemas.MAX_NAME)
        if data.can_sell:
            await upgrade.finalize("addDoorDevice")
        device, pairing_url = await door.management.add_device(
            caller,
            event_id,
            name=name,
            kind=data.kind,
            gate_id=data.gate_id,
            can_sell=bool(data.can_sell),
        )
        return schemas.DoorNewDeviceView(
            device=schemas.device_view(ListedDevice(device, "pairing")),
            pairing_url=pairing_url,
            pairing_expires_at=instant_text(device.created_at + PAIRING_LIFETIME),
        )

    @get(
        "/devices",
        opt=MANAGE_DOOR,
        responses=documented(400, 404),
        summary="List door devices",
        operation_id="listDoorDevices",
    )
    async def list_devices(
        self, event_id: FromPath[str], caller: Caller, door: Door
    ) -> schemas.DoorDeviceList:
        """Return an event's devices, including revoked ones."""
        devices = await door.management.list_devices(caller, event_id)
        return schemas.DoorDeviceList([schemas.device_view(listed) for listed in devices])

    @delete(
        "/devices/{device_id:str}",
        opt=MANAGE_DOOR,
        responses=documented(400, 404),
        summary="Revoke a door device",
        operation_id="revokeDoorDevice",
    )
    async def revoke_device(
        self, event_id: FromPath[str], device_id: FromPath[str], caller: Caller, door: Door
    ) -> None:
        """Revoke a device or its pairing link. Scans that it uploads later change no ticket.

        A co-host can revoke only the devices that it added.
        """
        await door.management.revoke_device(caller, event_id, device_id)

    @ExpensiveRead(budget=DOOR_READS)
    @get(
        "/live",
        opt=MANAGE_DOOR,
        responses=documented(400, 404),
        summary="Get the live headcount",
        operation_id="getDoorLiveView",
    )
    async def live(
        self, event_id: FromPath[str], caller: Caller, door: Door
    ) -> schemas.DoorLiveView:
        """Return the people inside, the entries by gate and time, and the state of the devices."""
        return schemas.live_view(await door.reports.live(caller, event_id))

    @DEEP_PAGES
    @get(
        "/scans",
        opt=MANAGE_DOOR,
        responses=documented(400, 404),
        summary="List scans",
        operation_id="listScans",
    )
    async def list_scans(
        self,
        event_id: FromPath[str],
        caller: Caller,
        door: Door,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> schemas.DoorScanPage:
        """Return an event's scan log, newest first. Scans are retained for 90 days."""
        window = cursor_window(limit, cursor)
        scans = await door.reports.scans(caller, event_id, window, "all")
        return schemas.scan_page(scans)

    @DEEP_PAGES
    @get(
        "/conflicts",
        opt=MANAGE_DOOR,
        responses=documented(400, 404),
        summary="List scan conflicts",
        operation_id="listScanConflicts",
    )
    async def list_conflicts(
        self,
        event_id: FromPath[str],
        caller: Caller,
        door: Door,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> schemas.DoorScanPage:
        """Return the scans that the server would have rejected, such as offline duplicates."""
        window = cursor_window(limit, cursor)
        scans = await door.reports.scans(caller, event_id, window, "conflicts")
        return schemas.scan_page(scans)

    @DEEP_PAGES
    @get(
        "/overrides",
        opt=MANAGE_DOOR,
        responses=documented(400, 404),
        summary="List overrides",
        operation_id="listScanOverrides",
    )
    async def list_overrides(
        self,
        event_id: FromPath[str],
        caller: Caller,
        door: Door,
        limit: Number = None,
        cursor: FromQuery[str | None] = None,
    ) -> schemas.DoorScanPage:
        """Return the scans with which a lead overrode a rejection, with the person and reason."""
        window = cursor_window(limit, cursor)
        return schemas.scan_page(await door.reports.scans(caller, event_id, window, "overrides"))


@get(
    "/tickets/{ticket_id:str}/gate",
    tags=["tickets"],
    guards=[reject_unknown_parameters],
    security=BEARER,
    responses=documented(400, 404),
    summary="Get a ticket's gate",
    opt=OPEN_TO_GUESTS,
    operation_id="getTicketGate",
)
async def ticket_gate(
    ticket_id: FromPath[str], caller: Caller, door: Door
) -> schemas.TicketGateView:
    """Return the only gate at which the caller's ticket is valid in strict mode."""
    gate = await door.management.gate_of(caller, ticket_id)
    return schemas.TicketGateView(gate.name if gate else None)
