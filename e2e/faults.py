"""Faults injected into a cluster, each with its repair and the traffic that suffers from it."""

import asyncio
import json
import shlex
import time
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack
from datetime import timedelta
from functools import cached_property, partial
from typing import Any
from urllib.parse import urlsplit

import aio_pika
import httpx
from aio_pika import DeliveryMode
from aio_pika.abc import AbstractIncomingMessage
from cryptography.x509.oid import NameOID
from pymongo import MongoClient

from client import picture
from e2e.cluster import PASSWORD, Object, Public, waited
from e2e.installation import MONGODB, OPERATOR, Installation
from e2e.journey import follow, published, purchase
from services.contracts.messages import UserUpdated, encode
from services.contracts.topology import EXCHANGE
from services.kit.runtime.clock import instant_text, utc_now
from ticketing.test_apple_wallet import PASS_TYPE, signer

PAUSED = "eventonight.io/paused"
QUEUE = "interactions_queue"
PARTITIONS = 4


async def send_profiles(url: str, *, keys: int, versions: int) -> None:
    """Send new versions of profiles to `QUEUE` alone, those of each key in their order."""
    async with await aio_pika.connect(url, timeout=20) as connection:
        channel = await connection.channel()
        exchange = await channel.get_exchange(f"{QUEUE}.partitions")

        async def send(key: str) -> None:
            for version in range(1, versions + 1):
                user = UserUpdated(
                    id=key, username=key, name=f"{version}", email="", avatar="", role="member"
                )
                name = f"{key}:{version}:{time.time_ns()}"
                now = instant_text(utc_now())
                message = aio_pika.Message(
                    encode(user, occurred_at=now, id=name, key=key, version=version),
                    headers={"key": key},
                    message_id=name,
                    delivery_mode=DeliveryMode.PERSISTENT,
                )
                await exchange.publish(message, user.routing_key, timeout=30)

        await asyncio.gather(*(send(f"e2e-{number}") for number in range(keys)))


class Faults(AsyncExitStack):
    """Breaks an installation; leaving the block repairs it, the last fault first.

    Attributes:
        traffic: what people try again and again meanwhile.
    """

    def __init__(self, etn: Installation, public: Public) -> None:
        super().__init__()
        self._etn = etn
        self._cluster = etn.cluster
        self._public = public
        self._vhost = etn.get()["spec"]["messaging"]["vhost"]
        self.traffic: list[Callable[[], Awaitable[object]]] = []

    def pause_operator(self) -> None:
        """Keep the operator from repairing anything."""
        self.callback(self._etn.annotate, f"{PAUSED}-")
        self._etn.annotate(f"{PAUSED}=true")
        self._etn.holds("Paused")

    def stop(self, workload: str) -> None:
        """Take all pods of a workload away."""
        self.callback(self._scale, workload, self._cluster.get(workload)["spec"]["replicas"])
        self._scale(workload, 0)

    def misroute(self, service: str) -> None:
        """Have a Service select no pod."""
        patch = partial(self._cluster.kubectl, "patch", "service", service, "-p")
        self.callback(patch, '{"spec": {"selector": {"e2e": null}}}')
        patch('{"spec": {"selector": {"e2e": "nobody"}}}')

    def forbid_operator(self) -> None:
        """Leave the operator every right but that to read its resource."""
        ours = {"kind": "ServiceAccount", "name": OPERATOR, "namespace": self._cluster.namespace}
        for binding in self._cluster.items("rolebindings,clusterrolebindings"):
            if ours not in binding.get("subjects", ()):
                continue
            kind = binding["roleRef"]["kind"]
            name = binding["roleRef"]["name"]
            rule = self._cluster.get(kind, name)["rules"][0]
            if rule["resources"] == ["eventonights"]:
                self.callback(self._allow_operator, kind, name, rule["verbs"])
                self._allow_operator(kind, name, [one for one in rule["verbs"] if one != "get"])

    def lose_primary(self) -> None:
        """Have three members, and no node for the first when it is gone."""
        self._etn.change(MONGODB, 3)
        self._etn.holds("Ready", seconds=400)
        nodes = self._cluster.kubectl("get", "nodes", "--output", "name").split()
        self.callback(self._cluster.kubectl, "uncordon", *nodes)
        self._cluster.kubectl("cordon", *nodes)
        self._cluster.kill("mongodb-0")

    def crash(self, service: str) -> None:
        """End a service's process, and wait for the next one."""
        pod = self._cluster.pods(service)[0]["metadata"]["name"]

        def status() -> Object:
            found: Object = self._cluster.get("pod", pod)["status"]["containerStatuses"][0]
            return found

        before = status()["restartCount"]
        self._cluster.kubectl("exec", pod, "--", "python", "-c", "import os; os.kill(1, 15)")
        waited(
            lambda: status()["restartCount"] > before and status()["ready"], seconds=300, every=3
        )

    async def block_outbox(self) -> None:
        """Take from users the right to publish, and give it something to publish."""
        user = self._cluster.secret("users-rabbitmq")["username"]
        self._rabbitmqctl("set_topic_permissions", "-p", self._vhost, user, EXCHANGE, "^no$", ".*")
        # Channels remember what they were allowed.
        self._rabbitmqctl("close_all_user_connections", user, "new permissions")
        await self._public.register()

    def poison(self, queue: str) -> None:
        """Send a message that nobody can read."""
        self.callback(self._rabbitmqctl, "purge_queue", "-p", self._vhost, f"{queue}.dlq")
        message: Object = {"routing_key": queue, "properties": {}}
        message |= {"payload": "no JSON", "payload_encoding": "string"}
        with self._etn.broker() as broker:
            path = f"exchanges/{self._vhost}/amq.default/publish"
            broker.post(path, json=message).raise_for_status()

    async def block_consumer(self) -> None:
        """Become the active consumer of `QUEUE`, acknowledge nothing, and fill one partition."""
        url = self.enter_context(self._etn.amqp_url())
        connection = await aio_pika.connect(f"{url}?heartbeat=600", timeout=20)
        self.push_async_callback(connection.close)
        channel = await connection.channel()
        await channel.set_qos(prefetch_count=1)
        kept: asyncio.Queue[AbstractIncomingMessage] = asyncio.Queue()
        for index in range(PARTITIONS):
            await (await channel.get_queue(f"{QUEUE}.{index}")).consume(kept.put)
        user = self._cluster.secret("interactions-rabbitmq")["username"]
        self._rabbitmqctl("close_all_user_connections", user, "to the end of the line")
        await send_profiles(url, keys=1, versions=1_100)

    def fill_broker_disk(self) -> None:
        """Volumes of kind are folders on the machine's own disk, so the limit rises instead."""
        limit = self._rabbitmqctl("eval", "rabbit_disk_monitor:get_disk_free_limit().")
        self.callback(self._rabbitmqctl, "set_disk_free_limit", limit)
        self._rabbitmqctl("set_disk_free_limit", "100000GB")

    def small_disk(self, part: str) -> Callable[[], None]:
        """Move a part's volume from the machine's disk to one of 2 GiB; return what fills 92 %."""
        node = self._cluster.field("pod", f"{part}-0", "{.spec.nodeName}")
        volume = self._cluster.field("pvc", f"data-{part}-0", "{.spec.volumeName}")
        folder = self._cluster.field("pv", volume, "{.spec.hostPath.path}")
        assert folder, f"{volume} is no folder of a node"

        def run(script: str) -> None:
            self._cluster.on_node(node, f"data={shlex.quote(folder)}; {script}")

        def move(script: str) -> None:
            self._scale(f"statefulset/{part}", 0)
            waited(lambda: not self._cluster.find("pod", f"{part}-0"), seconds=120)
            try:
                run(script)
            finally:
                self._scale(f"statefulset/{part}", 1)

        move('cd "$data"; mount -t tmpfs -o size=2g small "$data"; cp -a . "$data"')
        self.callback(
            move,
            'rm -f "$data/ballast"; cp -a "$data" "$data.new"; umount "$data"; '
            'rm -r "$data"; mv "$data.new" "$data"',
        )
        free = '$(df --output=avail -m "$data" | tail -1)'
        return partial(run, f'fallocate -l $(({free} - 160))M "$data/ballast"')

    def stop_broker_metrics(self) -> None:
        """Close the port that the broker is scraped at."""
        self.callback(self._rabbitmqctl, "eval", "application:start(rabbitmq_prometheus).")
        self._rabbitmqctl("eval", "application:stop(rabbitmq_prometheus).")

    def age_certificate(self) -> None:
        """Have passes signed by a certificate of three days."""
        authority = signer({NameOID.COMMON_NAME: "authority"}, None, 100)
        own = signer(PASS_TYPE, authority, 3)
        name = "e2e-wallet"
        secret: Object = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}}
        secret["stringData"] = {"tls.crt": own.pem + authority.pem, "tls.key": own.key_pem}
        self._cluster.apply(secret)
        self.callback(self._cluster.kubectl, "delete", "secret", name)
        self.callback(self._etn.change, "wallet", None, "remove")
        self._etn.change("wallet", {"secretRef": {"name": name}}, "add")
        self._etn.holds("Ready")
        self._cluster.at_rest()

    async def miscount_sale(self) -> None:
        """Give an event a place and a cent that come from nowhere."""
        event = await self._sold_event()
        for collection, field in (("ticket_types", "free"), ("ledger", "moved.buyers")):
            rows = self._mongodb.ticketing_db[collection]
            self.callback(rows.update_one, event, {"$inc": {field: -1}})
            rows.update_one(event, {"$inc": {field: 1}})

    def corrupt_ledger(self) -> None:
        """Add an entry that cannot be summed, and that stays recent."""
        rows = self._mongodb.ticketing_db.ledger
        entry = {"_id": "e2e"}
        self.callback(rows.delete_one, entry)
        tomorrow = utc_now() + timedelta(days=1)
        rows.insert_one({**entry, "eventId": "e2e", "moved": "no accounts", "at": tomorrow})

    async def lose_provider(self) -> None:
        """Stop the payment provider while a hold ends and people want to buy."""
        _, checkout = await self._on_sale()
        order = {"_id": (await checkout()).raise_for_status().json()["orderId"]}
        self.stop("deployment/payments")
        self._cluster.at_rest()
        over = dict.fromkeys(("heldUntil", "dueAt"), utc_now() - timedelta(minutes=1))
        self._mongodb.ticketing_db.orders.update_one(order, {"$set": over})
        self.traffic.append(checkout)

    async def stall_database(self) -> None:
        """Have the database hold writes for two seconds at a time, as a snapshot does."""
        call = self._caller(await self._public.register(), "notifications")
        prefer = partial(call, "PUT", "/v2/notifications/preferences", json={"daily": True})

        async def write() -> None:
            self._mongodb.admin.command("fsync", lock=True)
            try:
                writes = asyncio.gather(*(prefer() for _ in range(5)))
                await asyncio.sleep(2)
            finally:
                self._mongodb.admin.command("fsyncUnlock")
            await writes

        self.traffic.append(write)

    async def keep_signing_in(self) -> None:
        """Have somebody sign in with the right password."""
        login = {"username": (await self._public.register())["username"], "password": PASSWORD}
        self.traffic.append(partial(self._public, "POST", "/login", service="users", json=login))

    def keep_reading(self, service: str, path: str) -> None:
        """Have a guest ask for something."""
        self.traffic.append(partial(self._public, "GET", path, service=service))

    async def keep_mail_due(self) -> None:
        """Have a mail about a follower be tried now, not every quarter of an hour."""
        club = await self._public.register("organization")
        member = await self._public.register()

        async def hurry() -> None:
            due = {"mail.at": utc_now(), "mail.told": 0, "preferences.mailed": ["follow"]}
            self._mongodb.notifications_db.readers.update_one({"_id": club["id"]}, {"$set": due})

        await follow(self._public, member, club)
        self.traffic.append(hurry)

    async def _on_sale(self) -> tuple[str, Callable[[], Awaitable[httpx.Response]]]:
        """Return a new event's id, and what begins a purchase for it."""
        club = await self._public.register("organization")
        member = await self._public.register()
        event_id = await published(self._public, club, "Notte", picture())
        body = await purchase(self._public, club, member, event_id, quantity=1_000)
        buyer = self._caller(member, "ticketing")
        return event_id, partial(buyer, "POST", "/checkout-sessions", json=body)

    async def _sold_event(self) -> Object:
        """Return the filter for a new event's documents, once a ticket is paid."""
        event_id, checkout = await self._on_sale()
        page = urlsplit((await checkout()).raise_for_status().json()["redirectUrl"])
        await self._public("POST", page.path, service="payments", data={"do": "pay"})
        event = {"eventId": event_id}
        waited(lambda: self._mongodb.ticketing_db.ledger.find_one(event), seconds=30)
        return event

    def _caller(self, person: Object, service: str) -> Callable[..., Awaitable[httpx.Response]]:
        auth = {"Authorization": f"Bearer {person['accessToken']}"}
        return partial(self._public, service=service, headers=auth)

    @cached_property
    def _mongodb(self) -> MongoClient[Any]:
        return self.enter_context(self._etn.mongodb())

    def _rabbitmqctl(self, *words: str) -> str:
        return self._cluster.kubectl("exec", "rabbitmq-0", "--", "rabbitmqctl", *words).strip()

    def _scale(self, workload: str, replicas: int) -> None:
        self._cluster.kubectl("scale", workload, f"--replicas={replicas}")
        self._cluster.kubectl("rollout", "status", workload, "--timeout=10m", seconds=610)

    def _allow_operator(self, kind: str, name: str, verbs: list[str]) -> None:
        patch = [{"op": "replace", "path": "/rules/0/verbs", "value": verbs}]
        self._cluster.kubectl("patch", kind, name, "--type=json", "-p", json.dumps(patch))
