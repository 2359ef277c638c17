"""What an organizer chooses for an add-on."""

import uuid
from collections.abc import Sequence
from datetime import datetime
from typing import Final

import msgspec
from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ConflictError
from services.ticketing.core.domain import money
from services.ticketing.core.domain.add_ons import AddOn
from services.ticketing.core.domain.totals import MAX_VAT_PERCENT

MAX_NAME: Final = 40
MAX_DESCRIPTION: Final = 200


class AddOnSetup(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The fields of an `AddOn` that its organizer chooses."""

    name: str
    description: str | None
    price: int
    currency: str
    vat_rate: int
    capacity: int | None
    max_per_ticket: int
    is_on_sale: bool

    @classmethod
    def of(cls, add_on: AddOn) -> "AddOnSetup":
        """Return the setup of an add-on."""
        return cls(**{name: getattr(add_on, name) for name in cls.__struct_fields__})

    @property
    def key(self) -> str:
        """What identifies the add-on across events. A name is unique in an event."""
        return texts.folded(self.name)

    def created_for(self, event_id: str, now: datetime) -> AddOn:
        """Return a new add-on with this setup."""
        fields = msgspec.structs.asdict(self)
        return AddOn(id=f"addon_{uuid.uuid4()}", event_id=event_id, created_at=now, **fields)

    def applied_to(self, add_on: AddOn) -> AddOn:
        """Return an add-on with this setup. Sold units keep their price and VAT rate.

        Raises:
            ConflictError: the capacity is lowered below the taken units, or an add-on with such
                units is renamed. Door devices redeem all units under the current name.
        """
        if add_on.taken > 0 and self.key != texts.folded(add_on.name):
            message = "name: the add-on has been ordered: take it off sale, and create a new one"
            raise ConflictError(message, code="add-on-ordered", field="name")
        if self.capacity not in {None, add_on.capacity} and (self.capacity or 0) < add_on.taken:
            message = f"capacity: expected at least {add_on.taken}, the sold and reserved units"
            raise ConflictError(message, code="below-taken", field="capacity")
        return replace(add_on, **msgspec.structs.asdict(self))

    def check_unique(self, others: Sequence[AddOn]) -> None:
        """Raise `ConflictError` if another add-on of the event has this name."""
        if any(texts.folded(other.name) == self.key for other in others):
            message = f"name: the event has {self.name} already"
            raise ConflictError(message, code="name-taken", field="name")


class Terms(msgspec.Struct, frozen=True, kw_only=True):
    """An `AddOnSetup` as it is entered: the price in major units, and the VAT rate in percent."""

    name: str
    price: float
    description: str | None = None
    vat_rate: float = 0
    capacity: int | None = None
    max_per_ticket: int = 1
    is_on_sale: bool = True

    def validated(self, currency: str, min_charge: int) -> AddOnSetup:
        """Return the setup. With a free ticket, one unit can be the whole payment.

        Raises:
            InvalidError: a field is invalid, or the price is below the provider's minimum charge.
        """
        description = self.description or None
        return AddOnSetup(
            name=texts.line("name", self.name, MAX_NAME),
            description=description and texts.line("description", description, MAX_DESCRIPTION),
            price=money.minor("price", self.price, currency, minimum=min_charge),
            currency=currency,
            vat_rate=money.basis_points("vatRate", self.vat_rate, maximum=MAX_VAT_PERCENT),
            capacity=self.capacity,
            max_per_ticket=self.max_per_ticket,
            is_on_sale=self.is_on_sale,
        )
