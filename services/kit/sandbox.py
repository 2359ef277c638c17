"""Serves the synthetic journey from a sandbox (ADR 106, docs/synthetic-journey.md).

A sandbox is a second instance of the service, which the service's own `build` constructs for one
run. It has its own collections, queue and keys, starts empty, and reaches only Keycloak.
"""

import asyncio
import contextlib
import contextvars
import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from http import HTTPStatus
from typing import TypeVar

import msgspec
from litestar.enums import ScopeType
from litestar.types import ASGIApp, Message, Receive, Scope, Send

from services.contracts import journey
from services.contracts.errors import RefusedError, UnauthenticatedError
from services.kit.identity.verifier import bearer_token
from services.kit.messaging import dlq
from services.kit.runtime import logs, sandboxing
from services.kit.runtime.cancellation import cancel_and_wait
from services.kit.runtime.settings import ServerSettings
from services.kit.service import RELAY, Job, SandboxSupport, Service, close_service, supervise

S = TypeVar("S", bound=ServerSettings)

PREFIX = "/internal/journey/"
# Distinguishes the responses of this module from those of a release without sandboxes.
MARK = (b"x-journey", b"1")
# A sandbox closes after this time, even if the operator has disappeared.
RUN_SECONDS = 120.0
# Well below the term of a lease.
RENEWAL_SECONDS = 2.0
# A job that crashes and restarts is running for shorter periods than this.
STEADY_SECONDS = 1.0
MAX_BODY_BYTES = 4_096
MAX_ERROR_LENGTH = 300
_PATH = re.compile(rf"{PREFIX}(?P<run_id>[0-9a-f]{{32}})(?P<rest>/.*)?")

log = logs.get(__name__)

Reply = tuple[HTTPStatus, Mapping[str, object]]


class BusyError(Exception):
    """Another run has the service's sandbox."""


def with_sandbox(build: Callable[[S], Service], settings: S) -> Service:
    """Build a service that also serves the journey's routes, unless it has no sandbox support."""
    service = build(settings)
    if service.sandbox is None:
        return service
    gate = Gate(service, service.sandbox, lambda run_id: build(settings.for_sandbox(run_id)))
    return replace(service, wrap=gate.wrap, jobs=gate.jobs, close=[gate.close, *service.close])


class Run:
    """The sandbox of one run, which opens in the background.

    Args:
        run_id: The operator's random ID. It authorizes the run's requests.
        real: The service that the sandbox imitates.
        build: Builds the sandbox's service for a run ID.
        has_indexes: Whether an earlier run in this process has created the indexes.

    Attributes:
        service: Resolves when the sandbox is open, or to the error that prevented this.
        last_error: The newest crash of one of the sandbox's jobs.
    """

    def __init__(
        self, run_id: str, real: Service, build: Callable[[str], Service], *, has_indexes: bool
    ) -> None:
        self.id = run_id
        self.last_error = ""
        self.service: asyncio.Future[Service] = asyncio.get_running_loop().create_future()
        self._name = real.name
        self._sandbox = sandboxing.Sandbox(real.app, has_indexes)
        # The task outlives the request, so it must not inherit the request's log fields and trace.
        self.task = asyncio.create_task(self._live(build), context=contextvars.Context())

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """Run the block in the sandbox."""
        token = sandboxing.current.set(self._sandbox)
        try:
            with logs.bind(service=self._name, synthetic=True):
                yield
        finally:
            sandboxing.current.reset(token)

    async def _live(self, build: Callable[[str], Service]) -> None:
        failure: Exception = TimeoutError("the sandbox was closed before it had opened")
        with self.entered():
            try:
                async with asyncio.timeout(RUN_SECONDS):
                    await self._serve(build(self.id))
            except BusyError as error:
                failure = error
            except Exception as error:  # noqa: BLE001 - the journey reports the failure
                log.warning("sandbox failed", error=repr(error))
                failure = error
            finally:
                if not self.service.done():
                    self.service.set_exception(failure)

    async def _serve(self, service: Service) -> None:
        support = _support(service)
        tasks: list[asyncio.Task[None]] = []
        try:
            if not await support.claim():
                raise BusyError
            tasks.append(asyncio.create_task(supervise("lease", partial(_renew, support))))
            await support.clear()
            if service.broker is not None:
                queue = journey.queue_name(service.name)
                await service.broker.purge(queue, queue + dlq.SUFFIX)
            for prepare in service.prepare:
                await prepare()
            for name in (*support.jobs, *(consumer.name for consumer in service.consumers)):
                job = partial(self._run_job, name, service.jobs[name])
                tasks.append(asyncio.create_task(supervise(name, job)))
            self.service.set_result(service)
            await asyncio.wait(tasks)
        finally:
            await cancel_and_wait(*tasks)
            await close_service(replace(service, close=[support.release, *service.close]))

    async def _run_job(self, name: str, job: Job) -> None:
        try:
            await job()
        except Exception as error:
            self.last_error = f"{name}: {error!r}"[:MAX_ERROR_LENGTH]
            raise


def _support(service: Service) -> SandboxSupport:
    if service.sandbox is None:
        raise TypeError(f"{service.name} has no sandbox")
    return service.sandbox


async def _renew(support: SandboxSupport) -> None:
    while True:
        await asyncio.sleep(RENEWAL_SECONDS)
        await support.claim()


class Gate:
    """Opens and closes a service's sandbox, and passes a run's requests to it.

    Args:
        real: The running service.
        support: The running service's sandbox support.
        build: Builds the sandbox's service for a run ID.

    Attributes:
        jobs: The real service's jobs, whose state the gate reports to the journey.
    """

    def __init__(
        self, real: Service, support: SandboxSupport, build: Callable[[str], Service]
    ) -> None:
        self._real = real
        self._support = support
        self._build = build
        self._run: Run | None = None
        self._has_opened = False
        self._started_at: dict[str, float] = {}
        names = {RELAY, *(consumer.name for consumer in real.consumers)} & real.jobs.keys()
        self._messaging_jobs = sorted(names)
        self.jobs: dict[str, Job] = {
            **real.jobs,
            **{name: partial(self._run_job, name) for name in names},
        }

    async def _run_job(self, name: str) -> None:
        self._started_at[name] = asyncio.get_running_loop().time()
        try:
            await self._real.jobs[name]()
        finally:
            del self._started_at[name]

    async def close(self) -> None:
        """Close the sandbox if it is open."""
        if self._run is not None and not self._run.task.done():
            # A second cancellation would interrupt the cleanup.
            if not self._run.task.cancelling():
                self._run.task.cancel()
            await asyncio.wait([self._run.task])

    def wrap(self, app: ASGIApp) -> ASGIApp:
        """Return an application that also serves the paths below `PREFIX`."""

        async def serve(scope: Scope, receive: Receive, send: Send) -> None:
            # Uvicorn can pass a request's context on to the next request of its connection.
            sandboxing.current.set(None)
            match = _PATH.fullmatch(scope["path"]) if scope["type"] == ScopeType.HTTP else None
            # The gateway adds this header, and also blocks these paths.
            if match is None or b"x-forwarded-for" in dict(scope["headers"]):
                await app(scope, receive, send)
                return
            marked_send = partial(_send_marked, send)
            run = self._find_run(match["run_id"])
            path = match["rest"]
            if run is not None and path and self._support.allows(path):
                scope["path"] = path
                scope["raw_path"] = scope["raw_path"].removeprefix(f"{PREFIX}{run.id}".encode())
                with run.entered():
                    await app(scope, receive, marked_send)
            else:
                reply = await self._control(scope, receive, match["run_id"], path)
                await _respond(marked_send, *reply)

        return serve

    def _find_run(self, run_id: str) -> Run | None:
        run = self._run
        is_open = run and run.id == run_id and run.service.done() and not run.task.done()
        return run if is_open else None

    async def _control(self, scope: Scope, receive: Receive, run_id: str, path: str) -> Reply:
        method = scope.get("method")
        if method == "PUT" and not path:
            authorization = dict(scope["headers"]).get(b"authorization", b"")
            return await self._open(run_id, authorization.decode("latin-1"))
        run = self._find_run(run_id)
        if run is None:
            return HTTPStatus.MISDIRECTED_REQUEST, {"detail": "the run is not open on this replica"}
        if path:
            return HTTPStatus.FORBIDDEN, {"detail": "the sandbox does not serve this path"}
        if method == "DELETE":
            await self.close()
            return HTTPStatus.OK, {}
        if method == "POST":
            return await _provision(run, receive)
        return HTTPStatus.OK, self._status(run)

    async def _open(self, run_id: str, authorization: str) -> Reply:
        try:
            caller = await self._support.verifier.verify(bearer_token(authorization))
            if caller.client != journey.CLIENT_ID:
                return HTTPStatus.FORBIDDEN, {"detail": f"expected the client {journey.CLIENT_ID}"}
            if self._real.health.state != "OK":
                return HTTPStatus.SERVICE_UNAVAILABLE, {"detail": self._real.health.state}
            if self._run is not None and not self._run.task.done():
                raise BusyError  # noqa: TRY301 - the lease raises the same error
            self._run = Run(run_id, self._real, self._build, has_indexes=self._has_opened)
            await asyncio.shield(self._run.service)
            self._has_opened = True
        except UnauthenticatedError as error:
            return HTTPStatus.UNAUTHORIZED, {"detail": error.message}
        except BusyError:
            return HTTPStatus.CONFLICT, {"detail": "another run is in progress"}
        except Exception as error:  # noqa: BLE001 - the run has logged the error
            return HTTPStatus.SERVICE_UNAVAILABLE, {"detail": type(error).__name__}
        return HTTPStatus.OK, {}

    def _status(self, run: Run) -> Mapping[str, object]:
        (consumer,) = run.service.result().consumers
        steady_since = asyncio.get_running_loop().time() - STEADY_SECONDS
        return {
            "handledMessages": consumer.settled - consumer.dead_lettered,
            "hasUnhandledMessages": consumer.is_busy or consumer.dead_lettered > 0,
            "stoppedJobs": [
                name
                for name in self._messaging_jobs
                if self._started_at.get(name, float("inf")) > steady_since
            ],
            "lastError": run.last_error,
        }


async def _provision(run: Run, receive: Receive) -> Reply:
    provision = _support(run.service.result()).provision
    if provision is None:
        return HTTPStatus.METHOD_NOT_ALLOWED, {"detail": "this service provisions nothing"}
    body = b""
    while len(body) < MAX_BODY_BYTES and (message := await receive())["type"] == "http.request":
        body += message["body"]
        if not message.get("more_body"):
            break
    try:
        with run.entered():
            await provision(body)
    except (RefusedError, msgspec.DecodeError) as error:
        return HTTPStatus.UNPROCESSABLE_ENTITY, {"detail": str(error)}
    return HTTPStatus.OK, {}


async def _send_marked(send: Send, message: Message) -> None:
    if message["type"] == "http.response.start":
        message["headers"] = [*message["headers"], MARK]
    await send(message)


async def _respond(send: Send, status: HTTPStatus, fields: Mapping[str, object]) -> None:
    body = msgspec.json.encode(fields)
    headers = [(b"content-type", b"application/json"), (b"content-length", b"%d" % len(body))]
    await send({"type": "http.response.start", "status": status.value, "headers": headers})
    await send({"type": "http.response.body", "body": body, "more_body": False})
