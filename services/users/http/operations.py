"""Admin routes for platform health and dead letters."""

from litestar import get, post
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.kit.http.admin import NO_PERSONAL_DATA, AdminController
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import Caller
from services.kit.runtime.clock import instant_text, utc_now
from services.users.application.operations import Operations
from services.users.http.operations_schemas import (
    DeadLetterList,
    PlatformHealthView,
    QueueList,
    ReplayInput,
    ReplayResult,
    dead_letter_view,
    queue_view,
    service_view,
)


class OperationsController(AdminController):
    """Routes with which administrators check the services and their queues."""

    @get(
        "/health",
        responses=documented(400),
        opt=NO_PERSONAL_DATA,
        operation_id="getPlatformHealth",
        summary="Get platform health",
    )
    async def get_health(self, operations: NamedDependency[Operations]) -> PlatformHealthView:
        """Check every service and queue. Succeeds even if a service or the broker is down."""
        health = await operations.health()
        return PlatformHealthView(
            status="ok" if health.is_healthy else "degraded",
            checked_at=instant_text(utc_now()),
            services=[service_view(service) for service in health.services],
            queues=[queue_view(queue) for queue in health.queues],
        )

    @get(
        "/queues",
        responses=documented(400),
        opt=NO_PERSONAL_DATA,
        operation_id="listQueues",
        summary="List queues",
    )
    async def list_queues(self, operations: NamedDependency[Operations]) -> QueueList:
        """Return every queue with its number of waiting messages and dead letters."""
        return QueueList([queue_view(queue) for queue in await operations.queues.check_all()])

    @get(
        "/queues/{queue:str}/dead-letters",
        responses=documented(400, 404, 503),
        operation_id="listDeadLetters",
        summary="List dead letters",
    )
    async def list_dead_letters(
        self, queue: FromPath[str], operations: NamedDependency[Operations]
    ) -> DeadLetterList:
        """Return the oldest dead letters. Payloads are omitted, because they can be private."""
        letters = await operations.dead_letters(queue)
        return DeadLetterList([dead_letter_view(letter) for letter in letters])

    @post(
        "/queues/{queue:str}/replay",
        status_code=200,
        responses=documented(400, 404, 503),
        opt=NO_PERSONAL_DATA,
        operation_id="replayDeadLetters",
        summary="Replay dead letters",
    )
    async def replay_dead_letters(
        self,
        queue: FromPath[str],
        data: JSONBody[ReplayInput],
        caller: Caller,
        operations: NamedDependency[Operations],
    ) -> ReplayResult:
        """Return the oldest dead letters to their queue. Those that fail again are listed again."""
        return ReplayResult(await operations.replay(caller, queue, data.limit))
