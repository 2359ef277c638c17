"""Offers, accepts, withdraws and expires ticket transfers (ADR 80)."""

import uuid
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from services.contracts import texts
from services.contracts.errors import ConflictError, ForbiddenError, InvalidError, NotFoundError
from services.contracts.guest_buyers import is_guest_buyer
from services.contracts.messages import (
    DELETED_USER_ID,
    TicketTransferExpired,
    TicketTransferOffered,
)
from services.kit.http.cursors import Cursors
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.identity.verifier import Identity
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Counter
from services.kit.storage.ports import Outbox, Replica, Restrictions, Transaction
from services.ticketing.core.application.buyer_orders import list_counted_orders
from services.ticketing.core.application.holder_messages import Change, holder_updated
from services.ticketing.core.application.order_writer import OrderWriter
from services.ticketing.core.application.ports import Bars, Events, GuestIds, Orders, TicketTypes
from services.ticketing.core.domain import answers, buyer_limits, emails, holders
from services.ticketing.core.domain.check_ins import ticket_without_provisional
from services.ticketing.core.domain.events import Event, User, is_visible
from services.ticketing.core.domain.guest_links import GuestLink
from services.ticketing.core.domain.orders import (
    MAX_ATTENDEE_NAME,
    GuestBuyer,
    Order,
    Ticket,
    type_ids_of,
)
from services.ticketing.core.domain.questions import Question, Reply, asked
from services.ticketing.core.storage.guest_links import MongoGuestLinks
from services.ticketing.transfers import domain
from services.ticketing.transfers.domain import MAX_OFFERS, TicketTransfer, not_transferable
from services.ticketing.transfers.storage import MongoTicketTransfers, MongoTransferLog

TOKEN_SCOPE = b"ticket transfer"
TRANSFERS = Counter(
    "eventonight_ticket_transfers_total",
    "Ticket transfers by outcome: offered, accepted, withdrawn, expired.",
    ["outcome"],
)


class TransferDetails(NamedTuple):
    """A transfer with its current status.

    Only the sender of an open offer gets the `token`, and the `email` that it was sent to. A guest
    buyer who has just accepted gets the `link_token` that opens the ticket.
    """

    transfer: TicketTransfer
    event: Event | None
    token: str | None = None
    email: str | None = None
    link_token: str | None = None


class Invitee(NamedTuple):
    """The address that an offer is sent to, and the language of the email."""

    email: str
    language: str


class TransferPreview(NamedTuple):
    """What a transfer's link reveals. `sender_name` is empty for a hidden or deleted account."""

    transfer: TicketTransfer
    event: Event
    sender_name: str
    questions: Sequence[Question]


class Attendee(NamedTuple):
    """What the recipient of a ticket enters."""

    name: str
    replies: Sequence[Reply] = ()
    confirmed_age: int | None = None


@dataclass(frozen=True, kw_only=True)
class TransferUseCases:
    """Moves tickets between holders. A link's token is the signed ID of its transfer.

    The email about an offer has another token, which the sender never sees. It belongs to a
    `GuestLink`, so its owner can accept without an account or a code (ADR 101).
    """

    events: Events
    users: Replica[User]
    ticket_types: TicketTypes
    orders: Orders
    order_writer: OrderWriter
    transfers: MongoTicketTransfers
    transfer_log: MongoTransferLog
    tokens: Cursors
    restrictions: Restrictions
    outbox: Outbox
    transaction: Transaction
    require_verified_email: bool
    guest_links: MongoGuestLinks
    guest_ids: GuestIds
    bars: Bars
    sends_email: bool
    clock: Clock = utc_now

    async def offer(
        self, caller: Identity, ticket_id: str, invitee: Invitee | None = None
    ) -> TransferDetails:
        """Offer the caller's ticket, or return its open offer. The ticket stays valid.

        Raises:
            ForbiddenError: another user holds the ticket, or the caller is barred or has an
                unconfirmed address.
            InvalidError: the invitee's address or language is invalid.
            NotFoundError: no such ticket.
            ConflictError: the ticket cannot be transferred, or is offered to another recipient.
            TooManyRequestsError: the ticket was emailed too often today.
        """
        if invitee is not None:
            invitee = self._valid_invitee(caller, invitee)
        work = partial(self._offer, caller, ticket_id, invitee)
        transfer, event, is_new = await self.transaction(work)
        if is_new:
            TRANSFERS.labels("offered").inc()
        return await self._details(transfer, event, caller.as_user())

    def _valid_invitee(self, caller: Identity, invitee: Invitee) -> Invitee:
        if not self.sends_email:
            message = "email: this installation sends no email: share the link instead"
            raise ConflictError(message, code="guest-checkout-unavailable", field="email")
        if self.require_verified_email and not is_guest_buyer(caller.as_user()):
            caller.check_verified_email()
        return Invitee(emails.email_address(invitee.email), emails.valid_language(invitee.language))

    async def _offer(
        self, caller: Identity, ticket_id: str, invitee: Invitee | None
    ) -> tuple[TicketTransfer, Event, bool]:
        order = await self.orders.find_by_ticket(ticket_id)
        if order is None:
            raise NotFoundError("no such ticket")
        ticket = order.ticket(ticket_id)
        sender_id = order.holder_of(ticket)
        caller.check_self(sender_id)
        event = await self.events.get(order.event_id)
        if event is None or not is_visible(order.event_id, event, None, self.restrictions.active):
            raise not_transferable("the event is not available")
        now = self.clock()
        ticket = ticket_without_provisional(order, ticket_id, event, now)
        await self._check_transferable(order, ticket, event)
        if await self.bars.covers_holder(event, order, ticket):
            # A transfer to a second address would remove the door's warning.
            is_typed = order.guest_buyer and order.guest_buyer.is_unconfirmed
            if is_typed and not ticket.holder_id:
                raise _blocked_error()
            is_proven = caller.has_verified_email or is_guest_buyer(caller.as_user())
            raise await self.bars.error_for(event, caller.as_user(), is_proven=is_proven)
        if previous := await self.transfers.find_offered(ticket_id):
            if previous.status_at(now, event) == "offered":
                if invitee and invitee.email != await self._invited_email(previous):
                    message = "email: the ticket has an open offer: withdraw it first"
                    raise ConflictError(message, code="transfer-pending", field="email")
                return previous, event, False
            await self.transfers.save(previous.closed("expired", now))
        if await self.transfers.count_offers(ticket_id, sender_id) >= MAX_OFFERS:
            message = f"at most {MAX_OFFERS} links can be created for a ticket"
            raise ConflictError(message, code="transfer-limit")
        transfer = TicketTransfer(
            id=f"transfer_{uuid.uuid4()}",
            ticket_id=ticket_id,
            event_id=order.event_id,
            type_name=ticket.type_name,
            sender_id=sender_id,
            status="offered",
            created_at=now,
            expires_at=domain.expiry(event, now),
            is_emailed=invitee is not None,
        )
        if invitee is not None:
            await self._invite(transfer, event, invitee)
        await self.transfers.insert(transfer)
        return transfer, event, True

    async def _invite(self, transfer: TicketTransfer, event: Event, invitee: Invitee) -> None:
        sent_at = await self.transfers.emailed_at(transfer.ticket_id, transfer.sender_id)
        emails.check_daily_limit(sent_at, self.clock())
        link = self._new_link(transfer.id, transfer, invitee)
        await self.guest_links.insert(
            replace(link, is_invitation=True, erase_at=transfer.expires_at)
        )
        message = TicketTransferOffered(
            transfer_id=transfer.id,
            ticket_id=transfer.ticket_id,
            user_id=link.user_id,
            event_id=transfer.event_id,
            event_name=event.title,
        )
        await self.outbox.append(message, key=link.user_id, version=1)

    def _new_link(self, link_id: str, transfer: TicketTransfer, invitee: Invitee) -> GuestLink:
        return GuestLink(
            id=link_id,
            event_id=transfer.event_id,
            email=invitee.email,
            language=invitee.language,
            mailbox_id=self.guest_ids.mailbox_id(invitee.email),
        )

    async def _invited_email(self, transfer: TicketTransfer) -> str | None:
        link = await self.guest_links.get(transfer.id) if transfer.is_emailed else None
        return link.email if link else None

    async def _check_transferable(self, order: Order, ticket: Ticket, event: Event) -> None:
        domain.check_transferable(order, ticket, event, self.clock())
        if await self.ticket_types.scheduled_refund_status(ticket.type_id):
            raise not_transferable("the ticket is being refunded")

    async def withdraw(self, caller: Identity, transfer_id: str) -> None:
        """Invalidate the link of the caller's offer. A withdrawn or expired offer is unchanged.

        Raises:
            ForbiddenError: the caller is not the sender.
            NotFoundError: no such transfer.
            ConflictError: the transfer has been accepted.
        """

        async def work() -> bool:
            transfer = await self.transfers.get(transfer_id)
            if transfer is None:
                raise NotFoundError("no such transfer")
            caller.check_self(transfer.sender_id)
            if transfer.status == "accepted":
                raise ConflictError("the transfer has been accepted", code="transfer-closed")
            if transfer.status == "offered":
                await self.transfers.save(transfer.closed("withdrawn", self.clock()))
                await self.guest_links.delete(transfer.id)
            return transfer.status == "offered"

        if await self.transaction(work):
            TRANSFERS.labels("withdrawn").inc()

    async def list_by_user(
        self, caller: Identity, user_id: str, window: Window
    ) -> Page[TransferDetails]:
        """Return a page of the transfers that a user sent or accepted, newest first.

        Raises:
            ForbiddenError: the caller is not that user.
        """
        caller.check_self(user_id)
        lookahead = Window(window.limit + 1, window.offset)
        transfers = await self.transfers.list_by_user(user_id, lookahead)
        events = await self.events.get_many(list({transfer.event_id for transfer in transfers}))
        details = [
            await self._details(item, events.get(item.event_id), user_id) for item in transfers
        ]
        return page_from_lookahead(details, window)

    async def _details(
        self, transfer: TicketTransfer, event: Event | None, user_id: str
    ) -> TransferDetails:
        current = replace(transfer, status=transfer.status_at(self.clock(), event))
        if current.status != "offered" or user_id != transfer.sender_id:
            return TransferDetails(current, event)
        token = self.tokens.encode(TOKEN_SCOPE, transfer.id.encode())
        return TransferDetails(current, event, token, await self._invited_email(transfer))

    async def preview(self, token: str) -> TransferPreview:
        """Return the transfer of a link, with its current status.

        Raises:
            NotFoundError: the token is invalid, or the event is hidden or deleted.
        """
        transfer = await self._get_by_token(token)
        event = await self._get_public_event(transfer)
        current = replace(transfer, status=transfer.status_at(self.clock(), event))
        order = await self.orders.find_by_ticket(transfer.ticket_id) if event.questions else None
        type_ids = [order.ticket(transfer.ticket_id).type_id] if order else []
        questions = asked(event.questions, "ticket", type_ids)
        return TransferPreview(current, event, await self._sender_name(current), questions)

    async def _sender_name(self, transfer: TicketTransfer) -> str:
        if is_guest_buyer(transfer.sender_id):
            order = await self.orders.find_by_ticket(transfer.ticket_id)
            held = holders.tickets_of(order, transfer.sender_id) if order else ()
            return next((item.attendee_name for item in held if item.id == transfer.ticket_id), "")
        sender = await self.users.get(transfer.sender_id)
        is_hidden = transfer.sender_id in self.restrictions.active.hidden_users
        return "" if sender is None or is_hidden else sender.name

    async def _get_by_token(self, token: str) -> TicketTransfer:
        try:
            emailed = self.guest_ids.link(token)
            transfer_id = emailed[0] if emailed else self.tokens.decode(TOKEN_SCOPE, token).decode()
        except InvalidError as error:
            raise _unknown_token() from error
        transfer = await self.transfers.get(transfer_id)
        if transfer is None:
            raise _unknown_token()
        return transfer

    async def _get_public_event(self, transfer: TicketTransfer) -> Event:
        event_id = transfer.event_id
        event = await self.events.get(event_id)
        if event is None or not is_visible(event_id, event, None, self.restrictions.active):
            raise _unknown_token()
        return event

    async def accept(
        self, caller: Identity, token: str, attendee: Attendee, language: str = "en"
    ) -> TransferDetails:
        """Make the caller the holder of an offered ticket. Repeating the call changes nothing.

        The caller has an account, a guest token, or the token from the email about this offer.

        Raises:
            ForbiddenError: the caller is a service, is barred, or must verify their email address.
            InvalidError: the name or an answer is invalid.
            NotFoundError: the token is invalid, or the event is hidden or deleted.
            ConflictError: the offer is closed or the caller's own, the ticket cannot be
                transferred, or the caller would exceed a limit per buyer.
        """
        link = None
        recipient_id = caller.as_user()
        email = caller.verified_email
        mailbox_id = self.guest_ids.mailbox_id(email) if email else None
        if is_guest_buyer(recipient_id):
            link = await self._guest_recipient(caller, token, emails.valid_language(language))
            recipient_id = link.user_id
            mailbox_id = link.mailbox_id
        elif self.require_verified_email:
            caller.check_verified_email()
        name = texts.line("attendeeName", attendee.name, MAX_ATTENDEE_NAME)
        attendee = attendee._replace(name=name)
        email = link.email if link else caller.email
        transfer, is_new = await self.transaction(
            partial(self._accept, token, recipient_id, email, attendee, mailbox_id, link)
        )
        if is_new:
            TRANSFERS.labels("accepted").inc()
        event = await self.events.get(transfer.event_id)
        link_token = self.guest_ids.link_token(link) if link else None
        return TransferDetails(transfer, event, link_token=link_token)

    async def _guest_recipient(self, caller: Identity, token: str, language: str) -> GuestLink:
        """Return the link under which a guest buyer will hold the ticket. It may be new."""
        transfer = await self._get_by_token(token)
        if email := caller.verified_email:
            # The ID must differ from the invitation's, which may have gone to another address.
            link_id = f"holder_{uuid.uuid5(uuid.NAMESPACE_OID, f'{transfer.id} {email}')}"
            new_link = self._new_link(link_id, transfer, Invitee(email, language))
            return await self.guest_links.get(link_id) or new_link
        invitation = await self.guest_links.get(transfer.id)
        if invitation is None or invitation.user_id != caller.user_id:
            message = "email: confirm your address, and send the guest token"
            raise ForbiddenError(message, code="email-not-verified", field="email")
        return invitation

    async def _accept(
        self,
        token: str,
        recipient_id: str,
        email: str,
        attendee: Attendee,
        mailbox_id: str | None,
        link: GuestLink | None,
    ) -> tuple[TicketTransfer, bool]:
        transfer = await self._get_by_token(token)
        if transfer.recipient_id == recipient_id:
            return transfer, False
        event = await self._get_public_event(transfer)
        now = self.clock()
        if (status := transfer.status_at(now, event)) != "offered":
            raise ConflictError(f"the transfer is {status}", code="transfer-closed")
        if recipient_id == transfer.sender_id:
            raise ConflictError("you already hold this ticket", code="own-transfer")
        if await self.users.is_deleted(recipient_id):
            raise NotFoundError("no such user")
        order = await self.orders.find_by_ticket(transfer.ticket_id)
        if order is None or order.holder_of(order.ticket(transfer.ticket_id)) != transfer.sender_id:
            raise not_transferable("the sender no longer holds the ticket")
        ticket = ticket_without_provisional(order, transfer.ticket_id, event, now)
        await self._check_transferable(order, ticket, event)
        if await self.bars.covers_holder(event, order, ticket):
            raise _blocked_error()
        is_proven = link is not None or mailbox_id is not None
        await self._check_recipient(event, recipient_id, email, is_proven=is_proven)
        await self._check_buyer_limits(order, ticket, event, recipient_id, mailbox_id)
        if link is not None and link.id == transfer.id:
            await self.guest_links.keep(link.id)
        elif link is not None:
            await self.guest_links.insert(link)
        elif mailbox_id:
            await self.orders.link_mailbox(recipient_id, mailbox_id)
        received = domain.handed_over(order, ticket, recipient_id, attendee.name)
        received = answers.answered_ticket(
            received, event, attendee.replies, attendee.confirmed_age
        )
        await change_holder(self.orders, self.order_writer, order, received, event.creator_id)
        await self.transfer_log.add(received, recipient_id)
        accepted = replace(transfer.closed("accepted", now), recipient_id=recipient_id)
        await self.transfers.save(accepted)
        return accepted, True

    async def _check_recipient(
        self, event: Event, recipient_id: str, email: str, *, is_proven: bool
    ) -> None:
        if await self.bars.covers(event, recipient_id, email):
            raise await self.bars.error_for(event, recipient_id, is_proven=is_proven)

    async def _check_buyer_limits(
        self, order: Order, ticket: Ticket, event: Event, recipient_id: str, mailbox_id: str | None
    ) -> None:
        is_guest = is_guest_buyer(recipient_id)
        shares_limits = mailbox_id == order.mailbox_id and (is_guest or order.guest_buyer)
        if recipient_id == order.buyer_id or (mailbox_id and shares_limits):
            return  # A ticket never stops counting for its payer.
        incoming = replace(
            order,
            id="",  # Other tickets that the recipient has received from this order count too.
            user_id=mailbox_id if is_guest and mailbox_id else recipient_id,
            mailbox_id=mailbox_id,
            guest_buyer=GuestBuyer() if is_guest else None,
            tickets=(ticket,),
        )
        others = await list_counted_orders(self.orders, incoming)
        ticket_types = await self.ticket_types.get_many(type_ids_of(incoming, *others))
        if buyer_limits.find_excess(incoming, others, event, ticket_types.values()):
            message = "you already have the maximum number of tickets for this event"
            raise ConflictError(message, code="buyer-limit")

    async def run(self) -> None:
        """Expire offers and notify their senders, until cancelled."""
        await self.transfers.poller.run(self.expire_next)

    async def expire_next(self) -> bool:
        """Expire one offer, and return whether one was due."""

        async def work() -> bool:
            now = self.clock()
            transfer = await self.transfers.next_expired(now)
            if transfer is None:
                return False
            await self.transfers.save(transfer.closed("expired", now))
            order = await self.orders.find_by_ticket(transfer.ticket_id)
            # The offer no longer matters to a sender whose ticket was used or refunded.
            if order is not None and order.ticket(transfer.ticket_id).status == "ACTIVE":
                message = TicketTransferExpired(
                    transfer_id=transfer.id,
                    ticket_id=transfer.ticket_id,
                    user_id=transfer.sender_id,
                    event_id=transfer.event_id,
                    event_name=order.checkout.title,
                )
                await self.outbox.append(message, key=transfer.id, version=1)
            return True

        if was_due := await self.transaction(work):
            TRANSFERS.labels("expired").inc()
        return was_due


async def change_holder(
    orders: Orders,
    order_writer: OrderWriter,
    order: Order,
    received: Ticket,
    creator_id: str,
    for_sender: Change = "transferred",
) -> None:
    """Store a ticket with its new holder, and publish the change for both users."""
    changed = replace(order.with_ticket(received), version=order.version + 1)
    sender_id = order.holder_of(order.ticket(received.id))
    recipient_id = order.holder_of(received)
    changes: dict[str, Change] = {sender_id: for_sender, recipient_id: "received"}
    messages = [
        await holder_updated(orders, changed, received.id, user_id, change, creator_id=creator_id)
        for user_id, change in changes.items()
        if user_id != DELETED_USER_ID
    ]
    await order_writer.write(order, changed, *messages)


def _blocked_error() -> ConflictError:
    """Return an error that does not reveal a bar to anyone but the barred person."""
    return not_transferable("the ticket cannot be transferred")


def _unknown_token() -> NotFoundError:
    return NotFoundError("token: no such transfer", field="token")
