"""Wiring helper that creates a service's shared clients and assembles the `Service`.

No connection is opened until the service runs.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Never, TypeVar, cast

from litestar import Litestar

from services.contracts import journey
from services.contracts.topology import EXCHANGE
from services.kit.http.app import Api, build_app
from services.kit.http.personal_data import ExportSource, personal_data_route
from services.kit.http.status import get_service_status
from services.kit.identity.session_check import SessionCheck
from services.kit.identity.signing_keys import SigningKeys
from services.kit.identity.verifier import TokenVerifier
from services.kit.messaging.broker import Broker
from services.kit.messaging.consumer import Consumer
from services.kit.messaging.subscriptions import Subscriptions
from services.kit.runtime import http_client, sandboxing
from services.kit.runtime.health import Check, Health
from services.kit.runtime.settings import Settings
from services.kit.service import Job, SandboxSupport, Service

U = TypeVar("U")

EMPTY: Mapping[str, Never] = {}
# Dependencies that most requests do not need. A new pod can take traffic without them.
OPTIONAL_DEPENDENCIES = ("redis", "payments")


class Context:
    """The broker, HTTP client and token verifier of a service without a database.

    Args:
        name: Service name.
        settings: The service's settings.

    Attributes:
        is_sandbox: Whether the service is being built for the synthetic journey (ADR 106).
        sandbox: The support for that journey. Replace it before calling `service`.
        state: Objects for guards and middleware, which become entries of ``app.state``.
    """

    def __init__(self, name: str, settings: Settings) -> None:
        self.name = name
        self.is_sandbox = sandboxing.is_active()
        exchange = journey.EXCHANGE if self.is_sandbox else EXCHANGE
        self.broker = Broker(settings.amqp_url, service=name, exchange=exchange)
        self.client = http_client.new_client(
            name, settings.keycloak_ca_file, sandbox_url=settings.keycloak_url
        )
        self.keys = SigningKeys(settings.realm_url, self.client)
        verifier = partial(
            TokenVerifier, self.keys, issuer=settings.token_issuer, audience=settings.token_audience
        )
        self.verifier = verifier(is_sandbox=self.is_sandbox)
        self.sessions = SessionCheck(settings.realm_url, self.client)
        self.sandbox = SandboxSupport(verifier=verifier(is_sandbox=True))
        self.state: dict[str, object] = {}

    def consumers(self, subscriptions: Subscriptions[U], use_cases: U) -> list[Consumer]:
        """Create the service's queue consumers, which do not deduplicate redelivered messages."""
        return subscriptions.consumers(use_cases, self.broker, is_sandbox=self.is_sandbox)

    def service(
        self,
        api: Api,
        consumers: Sequence[Consumer],
        *,
        export: ExportSource,
        dependencies: Mapping[str, object],
        checks: Mapping[str, Check] = EMPTY,
        prepare: Sequence[Job] = (),
        jobs: Mapping[str, Job] = EMPTY,
        close: Sequence[Job] = (),
    ) -> Service:
        """Assemble the runnable service.

        Args:
            api: The HTTP API.
            consumers: Queue consumers to run in the background.
            export: Yields all personal data that the service stores about a user.
            dependencies: Objects injected into route handlers, by argument name. Pass the
                service's `RouteDependencies`, a TypedDict, so that mypy checks each value.
            checks: Health checks in addition to the broker check.
            prepare: Startup steps that must succeed before the jobs start.
            jobs: Background loops by name.
            close: Shutdown steps, run after the consumers stop and before the HTTP client closes.
        """
        health = Health(
            self.name, {"rabbitmq": self.broker.ping, **checks}, optional=OPTIONAL_DEPENDENCIES
        )
        return Service(
            name=self.name,
            app=self._app(
                replace(api, routes=[personal_data_route(export), get_service_status, *api.routes]),
                health,
                dependencies,
            ),
            health=health,
            prepare=prepare,
            early_jobs={"keys": self.verifier.refresh_periodically},
            jobs={**jobs, **{consumer.name: consumer.run for consumer in consumers}},
            close=[self.broker.close, *close, self.client.aclose],
            broker=self.broker,
            consumers=consumers,
            sandbox=self.sandbox,
        )

    def _app(self, api: Api, health: Health, dependencies: Mapping[str, object]) -> Litestar:
        if sandbox := sandboxing.current.get():
            # Building a second application would block the event loop for a second.
            sandbox.dependencies.update(dependencies)
            sandbox.state.update(self.state, verifier=self.verifier, sessions=self.sessions)
            return cast("Litestar", sandbox.app)
        app = build_app(
            self.name,
            api,
            verifier=self.verifier,
            sessions=self.sessions,
            health=health,
            dependencies=dependencies,
        )
        app.state.update(self.state)
        return app
