"""What happens to orders because of money: it comes, late or never, and goes back."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial

from msgspec.structs import replace
from prometheus_client import Counter

from services.contracts.errors import ConflictError, InvalidError, UnavailableError
from services.contracts.messages import NOBODY
from services.kit import worker_pool
from services.kit.runtime import logs
from services.ticketing.application import outgoing_messages
from services.ticketing.application.ports import (
    CancelLinks,
    News,
    PaymentProvider,
    Ports,
    ProviderNews,
)
from services.ticketing.domain import buyer_limits, orders
from services.ticketing.domain.events import Event
from services.ticketing.domain.orders import SOLD, Due, Order, Payment
from services.ticketing.domain.ticket_types import TicketType

# News that is taken in side by side: transactions of so many share their commits.
WORKERS = 32
MAX_WAITING = 1_000
POLL_SECONDS = 1.0
DUE_WORKERS = 4
UNMATCHED = Counter(
    "eventonight_unmatched_payments_total", "Payments that name an order which is not known here."
)

log = logs.get(__name__)


@dataclass(frozen=True, kw_only=True)
class PaymentUseCases(Ports):
    """The use cases, on ports.

    Args:
        provider: takes the money; without one, tickets are good at once and unpaid.
        links: by which buyers give up.
        news: what the provider told.
    """

    provider: PaymentProvider | None
    links: CancelLinks
    news: ProviderNews
    _arrived: asyncio.Queue[News] = field(default_factory=lambda: asyncio.Queue(MAX_WAITING))

    @property
    def jobs(self) -> Mapping[str, Callable[[], Awaitable[None]]]:
        """What has to run in the background, by name."""
        return {
            "payments": self.run_news,
            # Apart: the refunds of a large night take hours, and no hold may wait for them.
            "due holds": partial(self.run_due, "hold"),
            "due refunds": partial(self.run_due, "refund"),
        }

    async def receive_webhook(self, body: bytes, signature: str) -> bool:
        """Store what the provider tells, and return whether it is of any use here.

        It has its effect soon after.

        Raises:
            InvalidError: it is not the provider's, or too old.
        """
        if self.provider is None:
            raise InvalidError("no payment provider is used here")
        news = self.provider.read(body, signature)
        if news is None:
            return False
        if await self.news.add(news):
            # Where there is no room, it is found in the store later.
            with suppress(asyncio.QueueFull):
                self._arrived.put_nowait(news)
        return True

    async def run_news(self) -> None:
        """Take in what the provider tells, until cancelled; what a dead process left, too."""
        async with asyncio.TaskGroup() as group:
            for _ in range(WORKERS):
                group.create_task(self._take_in_all())
            while True:
                news = await self.news.claim()
                if news is None:
                    await asyncio.sleep(POLL_SECONDS)
                else:
                    await self._arrived.put(news)

    async def _take_in_all(self) -> None:
        while True:
            news = await self._arrived.get()
            try:
                await self.take_in(news)
            except Exception:
                log.exception("a payment's news waits for its next turn", news=news.id)

    async def take_in(self, news: News) -> None:
        """Give news its effect; of a payment that no order names yet it waits."""
        order_id = news.order_id
        if not order_id:
            order = await self.orders.of_payment(news.payment.id)
            if order is None:
                log.info("news of an unknown payment", news=news.id, payment=news.payment.id)
                return
            order_id = order.id
        if await self.settle(order_id, news.payment, news.id) is None and news.payment.received:
            # Not paid back: the order may be another installation's at the same account.
            UNMATCHED.inc()
            log.error("money came for an unknown order", order=order_id, payment=news.payment.id)

    async def settle(self, order_id: str, payment: Payment, news_id: str = "") -> Order | None:
        """Do what follows for an order from what is told of its money; once, however often told.

        Returns:
            The order as it is then, ``None`` where there is none.
        """

        async def work() -> Order | None:
            if news_id:
                await self.news.done(news_id)
            order = await self.orders.get(order_id)
            if order is None:
                return None
            return await self.advance(order, order.with_payment(payment))

        return await self.transaction(work)

    async def advance(self, order: Order, informed: Order) -> Order:
        """Store an order after all that is to be done; in the caller's transaction.

        Where money came too late and the tickets are gone, or the buyer has others by now and may
        not have more, it goes back.
        """
        event = await self.events.get(order.event_id)
        now = self.clock()
        takes_place = event is not None and event.honours(order.created_at, now)
        deliverable = takes_place and order.user_id != NOBODY
        changed = orders.settled(informed, now, deliverable=deliverable)
        if changed == order:
            return order
        creator_id = None if event is None else event.creator_id
        outcomes = [orders.returned(informed)]
        if order.status != "CANCELLED" or not await self._is_too_many(changed, event or Event()):
            outcomes.insert(0, changed)
        for outcome in outcomes:
            numbered = replace(outcome, version=order.version + 1)
            # Only a refund tells of it, and most changes are sales.
            may_refund = order.has_tickets(*SOLD) or outcome.refund_due > order.refund_due
            has_others = may_refund and await self.orders.has_others(order)
            messages = outgoing_messages.order_changed(
                order, numbered, creator_id=creator_id, has_others=has_others
            )
            if await self.store(order, numbered, *messages):
                return numbered
        raise AssertionError("an order that takes no more places can always be stored")

    async def _is_too_many(self, order: Order, event: Event) -> bool:
        """Tell whether an order that is good again is more than its buyer may have."""
        if order.status != "COMPLETED":
            return False
        others = await self.orders.of_buyer(order.user_id, order.event_id)
        return await self.find_excess(order, others, event, {}) is not None

    async def find_excess(
        self,
        order: Order,
        others: Sequence[Order],
        event: Event,
        known_types: Mapping[str, TicketType],
    ) -> ConflictError | None:
        """Return an error if an order and its buyer's other orders exceed a limit."""
        type_ids = {ticket.type_id for item in (order, *others) for ticket in item.tickets}
        types = known_types if type_ids <= set(known_types) else await self.types.get_many(type_ids)
        return buyer_limits.find_excess(order, others, event, types.values())

    async def cancel(self, token: str) -> None:
        """Give an order up by its buyer's own link, unless it is paid.

        Raises:
            UnavailableError: the payment provider does not answer; it is asked until it does.
        """
        order_id = self.links.order_id(token)
        order = await self.orders.get(order_id) if order_id else None
        if order is None:
            return
        try:
            await self.give_up(order)
        except UnavailableError:
            await self.orders.shorten_hold(order.id, self.clock())
            raise

    async def give_up(self, order: Order) -> None:
        """Free an order's places, unless it is paid.

        Raises:
            UnavailableError: the payment provider does not answer.
        """
        if order.status == "PENDING":
            await self._end(order)

    async def run_due(self, due: Due) -> None:
        """End holds that are over, or pay back what is owed, until cancelled."""
        work_next = partial(self.look_after_next, due)
        await worker_pool.run(work_next, size=DUE_WORKERS, poll_seconds=POLL_SECONDS)

    async def look_after_next(self, due: Due) -> bool:
        """Look after one order whose time has come, and return whether there was any."""
        order = await self.orders.claim_due(due, self.clock())
        if order is None:
            return False
        try:
            if order.status == "PENDING":
                await self._end(order)
            elif self.provider is not None:
                await self.settle(order.id, await self.provider.refund(order))
        except UnavailableError as error:
            log.warning("the payment provider does not answer", order=order.id, error=str(error))
        return True

    async def _end(self, order: Order) -> None:
        """Have an order's page end; the provider knows whether somebody paid meanwhile."""
        ended = Payment(has_ended=True)
        if self.provider is not None:
            ended = await self.provider.end(order, self.links.make(order))
        await self.settle(order.id, ended)
