"""Asks for consent at checkout, and subscribes the buyer once the order is confirmed."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from services.contracts.errors import NotFoundError
from services.contracts.messages import DELETED_USER_ID
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage.ports import Replica, Restrictions, Transaction
from services.ticketing.audience.application.consents import Consents
from services.ticketing.audience.application.keys import AudienceKeys
from services.ticketing.audience.application.wordings import WORDINGS
from services.ticketing.audience.domain.opt_ins import GRACE_PERIOD, SHORT_WAIT, OptIn
from services.ticketing.audience.storage.opt_ins import MongoOptIns
from services.ticketing.core.application.ports import Events, Orders
from services.ticketing.core.domain.consent import ConsentRequest
from services.ticketing.core.domain.emails import valid_language
from services.ticketing.core.domain.events import User, is_visible
from services.ticketing.core.domain.orders import Order
from services.ticketing.guest_checkout.domain import LOST_ADDRESS


@dataclass(frozen=True, kw_only=True)
class OptInUseCases:
    """Stores ticked checkboxes next to an order, so that its transaction does no further work.

    Args:
        sends_email: whether the installation has an SMTP server, which the checkboxes require.
    """

    events: Events
    users: Replica[User]
    orders: Orders
    opt_ins: MongoOptIns
    consents: Consents
    keys: AudienceKeys
    restrictions: Restrictions
    transaction: Transaction
    sends_email: bool
    clock: Clock = utc_now

    async def list_requests(self, event_id: str, language: str) -> list[tuple[ConsentRequest, str]]:
        """Return the checkbox of the creator and of each co-host, each with its token.

        Raises:
            InvalidError: the language is not supported.
            NotFoundError: the event is unknown, a draft or hidden.
        """
        language = valid_language(language)
        active = self.restrictions.active
        event = await self.events.get(event_id)
        if event is None or not is_visible(event_id, event, None, active):
            raise NotFoundError("no such event")
        host_ids = [event.creator_id, *(event.collaborator_ids or ())] if self.sends_email else []
        hosts = await self.users.get_many(host_ids)
        requests = [
            ConsentRequest(
                organization_id=host_id,
                language=language,
                wording=WORDINGS.translate(language, "checkbox", name=hosts[host_id].name),
            )
            for host_id in host_ids
            if host_id in hosts and host_id not in active.hidden_users
        ]
        return [(request, self.keys.request_token(request)) for request in requests]

    def verify(self, tokens: Sequence[str]) -> Sequence[ConsentRequest]:
        """Return the ticked checkboxes, one for each organization, or raise `InvalidError`."""
        requests = map(self.keys.open_request_token, tokens)
        return list({request.organization_id: request for request in requests}.values())

    async def record(self, order: Order, email: str, requests: Sequence[ConsentRequest]) -> None:
        """Replace the ticked checkboxes of an order."""
        if not requests:
            await self.opt_ins.delete(order.id)
            return
        guest = order.guest_buyer
        now = self.clock()
        opt_in = OptIn(
            id=order.id,
            email=guest.email if guest else email,
            is_confirmed=guest is None or not (guest.is_unconfirmed or guest.was_typed),
            requests=tuple(requests),
            at=now,
            account_id=None if guest else order.user_id,
        )
        await self.opt_ins.put(opt_in, now + SHORT_WAIT if order.status == "PENDING" else now)

    async def run(self) -> None:
        """Subscribe the buyers of confirmed orders, until cancelled."""
        await self.opt_ins.poller.run(self.apply_due)

    async def apply_due(self) -> bool:
        """Process a batch of due opt-ins, and return whether there was one."""
        now = self.clock()
        order_ids = await self.opt_ins.due_ids(now)
        unpaid_ids = await self.opt_ins.postpone_unpaid(order_ids, now) if order_ids else ()
        for order_id in order_ids:
            if order_id not in unpaid_ids:
                await self.transaction(partial(self._apply, order_id))
        return bool(order_ids)

    async def _apply(self, order_id: str) -> None:
        now = self.clock()
        opt_in = await self.opt_ins.claim(order_id, now)
        if opt_in is None:
            return
        order = await self.orders.get(order_id)
        if order is None or order.user_id == DELETED_USER_ID:
            await self.opt_ins.delete(order_id)
            return
        guest = order.guest_buyer
        if not order.was_confirmed or (guest and guest.email == LOST_ADDRESS):
            if now > opt_in.at + GRACE_PERIOD:
                await self.opt_ins.delete(order_id)
            return
        hosts = await self.users.get_many([item.organization_id for item in opt_in.requests])
        for request in opt_in.requests:
            if request.organization_id in hosts:
                await self.consents.grant(
                    request.organization_id,
                    opt_in.email,
                    opt_in.consent(request),
                    opt_in.account_id,
                )
        if opt_in.is_confirmed:
            await self.opt_ins.delete(order_id)
        else:
            await self.opt_ins.keep_for_correction(order_id, now + GRACE_PERIOD)
