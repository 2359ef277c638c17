"""Reports the number of emails that wait for a worker, for dashboards and autoscalers."""

import asyncio

from services.kit.runtime.clock import utc_now
from services.kit.runtime.metrics import Gauge
from services.notifications.application.ports import EmailQueue

# Autoscalers poll every 15 seconds.
INTERVAL_SECONDS = 10.0

# Emails that wait for a retry are left out, because more replicas do not end an SMTP outage.
BACKLOG = Gauge(
    "eventonight_email_backlog",
    "Transactional emails that are due and wait for a worker. All replicas report the same queue.",
    ["lane"],
)


async def report_backlog(queue: EmailQueue) -> None:
    """Update the backlog metric until cancelled."""
    while True:
        for lane, count in (await queue.count_due(utc_now())).items():
            BACKLOG.labels(lane).set(count)
        await asyncio.sleep(INTERVAL_SECONDS)
