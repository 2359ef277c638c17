"""What every context is wired from: its outside connections, and the service made of them.

Nothing is connected to before the service runs.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any, TypeVar

from litestar import Litestar

from services.kit.http.app import Api, build_app
from services.kit.http.personal_data import Source, personal_data_route
from services.kit.identity.session_check import SessionCheck
from services.kit.identity.signing_keys import SigningKeys
from services.kit.identity.verifier import TokenVerifier
from services.kit.messaging.broker import Broker
from services.kit.messaging.consumer import Consumer
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.runtime import http_client
from services.kit.runtime.health import Check, Health
from services.kit.runtime.settings import Settings
from services.kit.service import Job, Service

U = TypeVar("U")

NOTHING: Mapping[str, Any] = {}
# Most requests are served without them.
OPTIONAL = ("redis", "payments")


class Context:
    """A context without a database.

    Args:
        name: the context's.
        settings: its own.
    """

    def __init__(self, name: str, settings: Settings) -> None:
        self.name = name
        self.broker = Broker(settings.amqp_url, service=name)
        self.client = http_client.new_client(name, settings.keycloak_ca_file)
        self.keys = SigningKeys(settings.realm_url, self.client)
        self.verifier = TokenVerifier(
            self.keys, issuer=settings.token_issuer, audience=settings.token_audience
        )
        self.sessions = SessionCheck(settings.realm_url, self.client)

    def consumers(self, subscriptions: Subscriptions[U], use_cases: U) -> list[Consumer]:
        """Return what reads the context's queue; its handlers must be safe to run again."""
        return subscriptions.consumers(use_cases, self.broker)

    def service(
        self,
        api: Api,
        consumers: Sequence[Consumer],
        *,
        export: Source,
        dependencies: Mapping[str, object],
        checks: Mapping[str, Check] = NOTHING,
        prepare: Sequence[Job] = (),
        jobs: Mapping[str, Job] = NOTHING,
        close: Sequence[Job] = (),
    ) -> Service:
        """Return the service.

        Args:
            api: its HTTP side.
            consumers: what reads its queue.
            export: yields everything that it keeps of a person.
            dependencies: values that its HTTP handlers ask for by name.
            checks: what has to answer besides the broker.
            prepare: run once before the jobs start.
            jobs: background loops by name.
            close: run at the end, once no message can come and before the HTTP client closes.
        """
        health = Health(self.name, {"rabbitmq": self.broker.ping, **checks}, optional=OPTIONAL)
        return Service(
            name=self.name,
            app=self._app(
                replace(api, routes=[personal_data_route(export), *api.routes]),
                health,
                dependencies,
            ),
            health=health,
            prepare=prepare,
            first_jobs={"keys": self.verifier.keep_fresh},
            jobs={**jobs, **{consumer.name: consumer.run for consumer in consumers}},
            close=[self.broker.close, *close, self.client.aclose],
        )

    def _app(self, api: Api, health: Health, dependencies: Mapping[str, object]) -> Litestar:
        return build_app(
            self.name,
            api,
            verifier=self.verifier,
            sessions=self.sessions,
            health=health,
            dependencies=dependencies,
        )
