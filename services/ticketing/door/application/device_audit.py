"""Builds the audit entries for what a door device does. Ordinary scans have only the scan log."""

from services.contracts.messages import ActionAudited
from services.ticketing.core.domain.events import Event
from services.ticketing.door.domain.devices import Device


def device_entry(device: Device, event: Event, action: str, target_id: str) -> ActionAudited:
    """Return an entry whose actor is the user responsible for the device."""
    is_co_host = device.organization_id != event.creator_id
    return ActionAudited(
        actor_id=device.responsible_id,
        organization_id=device.organization_id,
        owner_id=event.creator_id if is_co_host else None,
        action=action,
        target_id=target_id,
        event_id=device.event_id,
    )
