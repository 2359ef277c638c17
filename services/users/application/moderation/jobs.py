"""Background work of moderation: expiry of measures, outcome emails and backlog metrics."""

import asyncio
from dataclasses import dataclass

from services.kit.http.paging import Window
from services.kit.runtime.clock import Clock, utc_now
from services.kit.runtime.metrics import Gauge
from services.kit.storage.ports import Transaction
from services.users.application.moderation.case_writer import CaseWriter
from services.users.application.moderation.models import WAITING, CaseFilter
from services.users.application.moderation.ports import Cases, Reports

# The intent kind of the job that requests the outcome emails of a case.
OUTCOME_EMAILS = "report outcomes"
MONITOR_SECONDS = 60

WAITING_CASES = Gauge(
    "eventonight_moderation_cases_waiting",
    "Cases that need an administrator: open, appealed. Every replica reports the same value.",
    ["state"],
)
OLDEST_CASE_AGE = Gauge(
    "eventonight_moderation_oldest_case_age_seconds",
    "Age of the oldest pending report or appeal, or 0 if there is none.",
)


@dataclass(frozen=True, kw_only=True)
class ModerationJobs:
    """Jobs that every replica runs."""

    cases: Cases
    reports: Reports
    writer: CaseWriter
    transaction: Transaction
    clock: Clock = utc_now

    async def run_expiry(self) -> None:
        """Lift measures at their end time, until cancelled."""
        await self.cases.expiry_poller.run(self.expire_next)

    async def expire_next(self) -> bool:
        """Lift the measures of one decision. Return ``False`` if no decision is due."""

        async def work() -> bool:
            now = self.clock()
            case = await self.cases.find_due(now)
            if case is None:
                return False
            due = next(decision for decision in case.decisions if decision.is_due(now))
            await self.writer.save(case, case.expired(due, now))
            await self.writer.audit(case, "decision.expire", changes_measures=True)
            await self.writer.notify_owner("expired", case, due.id)
            return True

        return await self.transaction(work)

    async def request_outcome_emails(self, case_id: str) -> None:
        """Notify as many reporters of a decided case as the transaction's write budget allows."""
        case = await self.cases.get(case_id)
        if case is None or not case.decisions:
            return
        version = case.decisions[-1].seen_version
        for report in await self.reports.claim_outcome_emails(case_id, version):
            await self.writer.notify_reporter("outcome", report)

    async def run_monitor(self) -> None:
        """Update the backlog metrics periodically, until cancelled."""
        while True:
            await self.measure_backlog()
            await asyncio.sleep(MONITOR_SECONDS)

    async def measure_backlog(self) -> None:
        """Update the backlog metrics once."""
        for status in WAITING:
            WAITING_CASES.labels(status).set(await self.cases.count(CaseFilter(statuses=(status,))))
        oldest = await self.cases.search(CaseFilter(statuses=WAITING), Window(limit=1, offset=0))
        since = oldest.items[0].waiting_since if oldest.items else None
        OLDEST_CASE_AGE.set((self.clock() - since).total_seconds() if since else 0)
