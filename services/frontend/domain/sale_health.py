"""Derives the health of ticket sales (red, amber, green or unknown) from alerts. No I/O.

Thresholds are defined in the alerting rules, not here. The state depends on which alerts are
active.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import Final, Literal

import msgspec

State = Literal["red", "amber", "green", "unknown"]
Reason = Literal[
    "miscounted",
    "failing",
    "beginning",
    "slow",
    "troubled",
    "recovered",
    "notWatched",
    "silent",
    "unseen",
    "unverified",
    "selling",
    "quiet",
]
Values = Sequence[float | None]

# Maps each reason code of the sale health report to its traffic light state and English message. If
# several reasons apply, the first listed wins.
VERDICTS: Final[Mapping[Reason, tuple[State, str]]] = {
    "miscounted": ("red", "Ticket stock or the ledger is inconsistent."),
    "failing": ("red", "Some or all buyers cannot buy tickets."),
    "beginning": ("amber", "A dependency of ticket sales has started to fail."),
    "slow": ("amber", "Ticket sales are responding slowly."),
    "troubled": ("amber", "Sales are working, but an alert needs attention."),
    "recovered": ("amber", "Recovered. The alerts will clear within 30 minutes."),
    "notWatched": ("unknown", "Not monitored: Prometheus is not configured."),
    "silent": ("unknown", "Not monitored: Prometheus is not responding."),
    "unseen": ("unknown", "Not monitored: Prometheus lacks sales metrics or alert rules."),
    "unverified": ("unknown", "Not verified: no purchase or synthetic journey succeeded recently."),
    "selling": ("green", "Healthy. Tickets are selling."),
    "quiet": ("green", "Healthy. No recent purchases."),
}

# The services and dependencies that a purchase needs. RabbitMQ is not listed, because messages wait
# in the outbox while it is down.
SALE_SERVICES: Final = ("frontend", "users", "events", "ticketing")
SALE_DEPENDENCIES: Final = ("mongodb", "keycloak", "payments")
# Maps Prometheus alert names to reason codes of the sale health report. Unlisted alerts, and alerts
# about components that a purchase does not need, get the amber code "troubled".
ALERT_REASONS: Final[Mapping[str, Reason]] = {
    "EvenToNightStockMismatch": "miscounted",
    "EvenToNightLedgerMismatch": "miscounted",
    "EvenToNightJourneyFailing": "failing",
    "EvenToNightCheckoutsFailing": "failing",
    "EvenToNightSaleFailing": "failing",
    "EvenToNightSignInFailing": "failing",
    "EvenToNightGatewayFailing": "failing",
    "EvenToNightGatewayDown": "failing",
    "EvenToNightServiceFailing": "failing",
    "EvenToNightServiceDown": "failing",
    "EvenToNightDependencyDown": "failing",
    "EvenToNightServiceSlow": "slow",
}

STEP_SECONDS: Final = 300
STEPS: Final = 72
RECENT_STEPS: Final = 12  # A sale within this many steps (one hour) counts as recent.
EVIDENCE_STEPS: Final = 2  # A sale within this many steps shows that sales are working.


def _increase_per_step(selector: str) -> str:
    """Return PromQL for a counter's increase per step.

    If the counter does not exist yet but ticketing is being scraped, the result is 0.
    """
    increase = f"sum(increase({selector}[{STEP_SECONDS}s]))"
    return f"{increase} or 0 * max(eventonight_unpaid_orders{{@}})"


# PromQL queries by graph name. `@` is replaced with the installation's namespace selector.
QUERIES: Final[Mapping[str, str]] = {
    "holds": 'max(eventonight_places{@,state="held"})',
    "sales": _increase_per_step(
        'eventonight_messages_published_total{@,routing_key=~"payments.(guest-)?order.confirmed"}'
    ),
    "payments": "max(eventonight_unpaid_orders{@})",
    "stock": 'max(eventonight_places{@,state="free"})',
    "door": _increase_per_step(
        'eventonight_http_requests_total{@,service="ticketing",'
        'route=~".*/(verify|admission)",status="200"}'
    ),
}
# 1 while the operator's synthetic journey passes. The local stack has no operator.
JOURNEY_QUERY: Final = 'max(eventonight_operator_condition{@,type="Selling",status="True"})'


class Alert(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A firing alert, or a pending critical alert.

    Args:
        name: name of the alerting rule.
        summary: English description of the problem.
        severity: ``critical`` or ``warning``.
        is_firing: False while the alert is pending.
        since: when the alert became active.
        page: runbook URL, or empty if none is configured.
        service: the affected service, if any.
        dependency: the affected dependency, if any.
        has_recovered: for an SLO alert, whether the last five minutes met the objective.
    """

    name: str
    summary: str
    severity: str
    is_firing: bool
    since: str
    page: str = ""
    service: str = ""
    dependency: str = ""
    has_recovered: bool = False

    @property
    def meaning(self) -> Reason:
        """The alert's effect on ticket sales."""
        if self.has_recovered:
            return "recovered"
        is_unrelated_service = self.service not in {"", *SALE_SERVICES}
        is_unrelated_dependency = self.dependency not in {"", *SALE_DEPENDENCIES}
        if self.name not in ALERT_REASONS or is_unrelated_service or is_unrelated_dependency:
            return "troubled"
        return ALERT_REASONS[self.name] if self.is_firing else "beginning"


class SaleHealth(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The health report of ticket sales, as returned by ``/tonight.json``.

    Args:
        state: traffic light status.
        reason: machine-readable reason for the state.
        message: the reason in English.
        checked_at: time of the report.
        alerts: active alerts, most serious first.
        graphs: time series by name, one value per step. ``None`` marks missing data.
        step_seconds: length of a step.
        consoles: URLs of dashboards and admin consoles, by name.
    """

    state: State
    reason: Reason
    message: str
    checked_at: str
    alerts: Sequence[Alert] = ()
    graphs: Mapping[str, Values] = {}
    step_seconds: int = STEP_SECONDS
    consoles: Mapping[str, str] = {}


def worst_first(alerts: Collection[Alert]) -> list[Alert]:
    """Sort alerts by their effect on sales, then firing before pending, then by severity."""
    reasons = list(VERDICTS)
    return sorted(
        alerts,
        key=lambda alert: (
            reasons.index(alert.meaning),
            not alert.is_firing,
            alert.severity != "critical",
            alert.name,
        ),
    )


def reason(
    alerts: Collection[Alert],
    graphs: Mapping[str, Values],
    *,
    rules_healthy: bool,
    journey_passes: bool,
) -> Reason:
    """Return the reason that determines the health state of ticket sales.

    Args:
        alerts: active alerts.
        graphs: results of `QUERIES`, by name.
        rules_healthy: whether Prometheus is evaluating all alerting rules.
        journey_passes: the latest result of `JOURNEY_QUERY`.
    """
    stock = graphs.get("stock", ())
    sales = graphs.get("sales", ())
    has_evidence = journey_passes or any(sales[-EVIDENCE_STEPS:])
    if alerts:
        meaning = worst_first(alerts)[0].meaning
        claims_success = meaning in {"troubled", "recovered"}
        return "unverified" if claims_success and not has_evidence else meaning
    if not rules_healthy or not stock or stock[-1] is None:
        return "unseen"
    if not has_evidence:
        return "unverified"
    return "selling" if any(sales[-RECENT_STEPS:]) else "quiet"
