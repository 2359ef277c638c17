"""The traffic of a chaos scenario: a sale, a chat with open sockets, and token refreshes."""

import contextlib
import time
import uuid
from collections.abc import AsyncIterator, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

import httpx
from pymongo import MongoClient

from e2e.chaos.checker import History
from e2e.cluster import GatewayClient, Object, wait_until
from e2e.release.sale import Sale, put_on_sale
from realtime_client import RealtimeClient, connected_client

# The web app's timeout.
REQUEST_SECONDS = 20
SLOW_SECONDS = 5
RETRY_SECONDS = 240
PAUSE_SECONDS = 0.5
SOCKETS_PER_USER = 3


class Workload(Sale):
    """A sale whose clients repeat each failed request with the same idempotency key.

    Attributes:
        successes: The monotonic times at which each kind of action succeeded.
        sockets: The open sockets of the buyer and the organizer.
    """

    def __init__(
        self, main_host: httpx.Client, buyer: Object, event: Object, checkout: Object
    ) -> None:
        super().__init__(main_host, buyer, event, checkout)
        self.event_id: str = event["eventId"]
        self.successes: dict[str, list[float]] = {"Write": [], "Sale": [], "Refresh": []}
        self.sockets: list[RealtimeClient] = []
        self._conversations = f"/api/chat/users/{buyer['id']}/conversations"
        self._conversation_id = ""
        self._organizer_id = ""
        self._message_ids: list[str] = []

    @property
    def request_count(self) -> int:
        return len(self._durations)

    @property
    def slow_count(self) -> int:
        """The number of attempts that were slow, whatever their result."""
        return sum(seconds > SLOW_SECONDS for seconds in self._durations)

    def start_conversation(self, organizer_id: str) -> None:
        """Send the first message. Failures before the accounts are replicated do not count."""
        self._organizer_id = organizer_id
        message = self._post_message(self._conversations, recipientId=organizer_id)
        self._conversation_id = message["conversationId"]
        self.failures.clear()

    @contextlib.contextmanager
    def sending(self) -> Iterator[None]:
        """Send traffic before, during and after the block."""
        actions = {"Write": self._chat, "Sale": self._buy, "Refresh": self._refresh}
        with ThreadPoolExecutor(len(actions)) as pool:
            workers = [
                pool.submit(self._repeat, partial(self._record, kind, action))
                for kind, action in actions.items()
            ]
            try:
                self.wait_for_progress()
                yield
                self.wait_for_progress()
            finally:
                self._stopping.set()
                for worker in workers:
                    worker.result()

    def wait_for_progress(self) -> None:
        """Wait until each action has succeeded three more times, and sockets receive messages."""
        targets = {kind: len(times) + 3 for kind, times in self.successes.items()}
        sent = len(self._message_ids)

        def every_action_succeeds() -> bool:
            return all(len(self.successes[kind]) >= count for kind, count in targets.items())

        def every_socket_receives() -> bool:
            return all(len(socket.events("message")) > sent for socket in self.sockets)

        wait_until(every_action_succeeds, seconds=RETRY_SECONDS)
        # A reconnect that is routed to a dead node hangs for about two minutes.
        wait_until(every_socket_receives, seconds=RETRY_SECONDS)

    def _record(self, kind: str, action: Callable[[], None]) -> None:
        action()
        self.successes[kind].append(time.monotonic())
        self._stopping.wait(PAUSE_SECONDS)

    def _chat(self) -> None:
        self._post_message(f"{self._conversations}/{self._conversation_id}/messages")

    def _post_message(self, path: str, **fields: str) -> Object:
        headers = self._auth | {"Idempotency-Key": str(uuid.uuid4())}
        body = {"content": "Ciao", **fields}
        message: Object = self._send("POST", path, 201, json=body, headers=headers).json()
        self._message_ids.append(message["id"])
        return message

    def _refresh(self) -> None:
        body = {"refreshToken": self._buyer["refreshToken"]}
        self._send("POST", "/api/users/refresh", 200, json=body)
        self._stopping.wait(PAUSE_SECONDS)

    def _send(self, method: str, path: str, expected: int, **content: Any) -> httpx.Response:
        attempt = partial(super()._send, method, path, expected, **content)
        response: httpx.Response = wait_until(attempt, seconds=RETRY_SECONDS, every=PAUSE_SECONDS)
        return response

    def history(self, mongodb: MongoClient[Object]) -> History:
        """Read what is stored, and combine it with what the clients recorded."""
        messages = mongodb.chat_db.messages.find({"conversationId": self._conversation_id})
        copies = {"chat messages": [message["_id"] for message in messages.sort("number")]}
        for role, user_id in (("buyer", self._buyer["id"]), ("organizer", self._organizer_id)):
            query = {"userId": user_id, "metadata.messageId": {"$exists": True}}
            rows = mongodb.notifications_db.notifications.find(query).sort("number")
            copies[f"notifications of the {role}"] = [row["metadata"]["messageId"] for row in rows]
        for number, socket in enumerate(self.sockets):
            events = socket.events("message")
            copies[f"socket {number}"] = [event["metadata"]["messageId"] for event in events]
        orders = mongodb.ticketing_db.orders.find({"eventId": self.event_id, "status": "COMPLETED"})
        return History(
            paid_orders=self.paid_order_ids,
            completed_orders=[
                order["_id"]
                for order in orders
                for ticket in order["tickets"]
                if ticket["status"] == "ACTIVE"
            ],
            sent_messages=self._message_ids,
            message_copies=copies,
        )


async def _request_next_page(client: RealtimeClient, position: Object) -> None:
    """Continue a replay like the web app. The server sends no live pushes until it is complete."""
    if position.get("hasMore"):
        callback = partial(_request_next_page, client)
        await client.socket.emit("resume", {"cursor": position["number"]}, callback=callback)


@contextlib.asynccontextmanager
async def prepared_workload(public: GatewayClient) -> AsyncIterator[Workload]:
    """Create two accounts, an event and a conversation, and open the sockets."""
    organizer = await public.register("organization")
    buyer = await public.register()
    event, checkout = await put_on_sale(public, organizer, buyer)
    async with contextlib.AsyncExitStack() as stack:
        # A new connection for each request spreads the traffic over all gateway pods.
        main_host = httpx.Client(
            base_url=public.address,
            headers={"Host": public.host, "Connection": "close"},
            timeout=REQUEST_SECONDS,
        )
        workload = Workload(stack.enter_context(main_host), buyer, event, checkout)
        for user in [buyer, organizer] * SOCKETS_PER_USER:
            socket = connected_client(
                public.address, public.at("notifications"), token=user["accessToken"], cursor=0
            )
            client = await stack.enter_async_context(socket)
            client.socket.on("resumed", partial(_request_next_page, client))
            workload.sockets.append(client)
        workload.start_conversation(organizer["id"])
        yield workload
