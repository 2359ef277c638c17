"""Groups the use cases that the routes call."""

from dataclasses import dataclass

from services.ticketing.box_office.application.device_state import DeviceStates
from services.ticketing.box_office.application.management import BoxOfficeManagement
from services.ticketing.box_office.application.recording import EntryRecorder
from services.ticketing.box_office.application.voids import Voids


@dataclass(frozen=True, kw_only=True)
class BoxOfficeUseCases:
    """The use cases of devices and organizers."""

    states: DeviceStates
    recorder: EntryRecorder
    voids: Voids
    management: BoxOfficeManagement
