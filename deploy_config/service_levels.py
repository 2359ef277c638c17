"""Generate Prometheus burn-rate alerts for the service level objectives (SLOs).

Each SLO has a 30-day error budget, which a burn rate of 1 consumes in exactly 30 days. An alert
fires at a burn rate of 14.4 over one hour (2% of the budget) or 6 over six hours (5%). A shorter
window confirms that the errors continue. See "Alerting on SLOs" in Google's SRE Workbook.

usage: python -m deploy_config.service_levels
"""

import sys
from dataclasses import dataclass
from typing import Any

import yaml

Document = dict[str, Any]

# A long window needs more failures than this, so a few errors at low traffic do not alert.
MIN_FAILURES = 10
LONG_WINDOWS = frozenset({"1h", "6h"})
WINDOWS = ("5m", "30m", "1h", "6h")
RUNBOOK = "docs/alerts/slo.md"

REQUESTS = "eventonight_http_requests_total"
DURATION = "eventonight_http_request_duration_seconds"
SIGN_IN_ROUTES = "/login|/refresh|/register|/session.*"
SALE_ROUTES = "/checkout-sessions.*|/webhooks/.*"
SIGN_IN = f'service="users",route=~"{SIGN_IN_ROUTES}"'
SALE = f'service="ticketing",route=~"{SALE_ROUTES}"'
# Exclude health probes and metric scrapes.
USER_ROUTES = 'route!~"/health.*|/metrics"'
# Sign-in and sale routes have their own SLOs. Exclude them, so one fault raises one alert.
OTHER_ROUTES = f'{USER_ROUTES},route!~"{SIGN_IN_ROUTES}|{SALE_ROUTES}"'
# Ticket emails queue for their PDFs on internal routes. If a user waits for an internal request,
# the calling service reports that time.
PUBLIC_ROUTES = f'{USER_ROUTES},route!~"/internal/.*"'
# These requests hash passwords or decode images, so they have a higher latency threshold.
SLOW_REQUESTS = 'method="POST",service=~"users|events|media"'
FAILED = 'status=~"5.."'


@dataclass(frozen=True, kw_only=True)
class ServiceLevel:
    """A service level objective and its alert.

    Args:
        name: Value of the `level` label on the recorded burn rates.
        alert: Alert name.
        all: PromQL selector that counts all requests.
        bad: Selector that counts failed requests. Empty if `good` is set.
        good: Histogram buckets that count fast requests. The first match per series is used.
        upstream_errors: Selector for failures that have their own alerts. This alert is suppressed
            while they are the majority.
        by: Labels whose values each have a separate error budget.
        error_budget: Fraction of requests that may fail.
        summary: The alert's summary annotation.
    """

    name: str
    alert: str
    all: str
    bad: str = ""
    good: tuple[str, ...] = ()
    upstream_errors: str = ""
    by: tuple[str, ...] = ()
    error_budget: float = 0.001
    summary: str

    def burn_rate(self, window: str) -> Document:
        """Return the recording rule for the error budget burn rate over a window."""
        total = self._increase(window, self.all)
        bad = self._increase(window, self.bad) if self.bad else ""
        bad = bad or f"{total} - {self._increase(window, *self.good)}"
        if window in LONG_WINDOWS:
            bad = f"{bad} > {MIN_FAILURES}"
        return {
            "record": f"eventonight:burn_rate:{window}",
            "expr": f"({bad}) / {total} / {self.error_budget:g}",
            "labels": {"level": self.name},
        }

    def _increase(self, window: str, *selectors: str) -> str:
        counted = " or ignoring (le) ".join(
            f"increase({selector}[{window}])" for selector in selectors
        )
        return f"sum by ({', '.join(('namespace', *self.by))}) ({counted})"

    def rule(self) -> Document:
        """Return the multi-window alerting rule of this SLO."""

        def burns(window: str, rate: float) -> str:
            return f'eventonight:burn_rate:{window}{{level="{self.name}"}} > {rate:g}'

        fast = f"{burns('1h', 14.4)} and {burns('5m', 14.4)}"
        slow = f"{burns('6h', 6)} and {burns('30m', 6)}"
        # `or` takes its first matching value. The sale health page shows value 0 as recovered.
        # Without requests the burn rate is NaN, which `unless` also treats as recovered.
        recovered = f"0 * ({slow}) unless {burns('5m', 1)}"
        condition = {"expr": f"({recovered}) or ({fast}) or ({slow})"}
        if self.upstream_errors:
            # The 5m term stops an earlier service outage from masking a new gateway outage.
            mostly_upstream = (
                f"{self._own_error_excess('30m')} < 0"
                f" unless {self._own_error_excess('5m')} > {MIN_FAILURES}"
            )
            # Wait a minute, because gateway and service counters are scraped at different times.
            condition = {
                "expr": f"({condition['expr']}) unless on (namespace) ({mostly_upstream})",
                "for": "1m",
            }
        return {
            "alert": self.alert,
            **condition,
            "labels": {"severity": "critical"},
            "annotations": {
                "summary": self.summary,
                "runbook_url": f"{RUNBOOK}#{self.alert.lower()}",
            },
        }

    def _own_error_excess(self, window: str) -> str:
        """Return PromQL for the gateway's own errors minus the errors forwarded from services."""
        bad = self._increase(window, self.bad)
        upstream_errors = self._increase(window, self.upstream_errors)
        return f"({bad} - 2 * {upstream_errors} or {bad})"


LEVELS = (
    ServiceLevel(
        name="availability",
        alert="EvenToNightServiceFailing",
        all=f"{REQUESTS}{{{OTHER_ROUTES}}}",
        bad=f"{REQUESTS}{{{OTHER_ROUTES},{FAILED}}}",
        by=("service",),
        summary="{{ $labels.service }} has a high rate of 5xx responses",
    ),
    ServiceLevel(
        name="latency",
        alert="EvenToNightServiceSlow",
        all=f"{DURATION}_count{{{PUBLIC_ROUTES}}}",
        good=(
            f'{DURATION}_bucket{{{SLOW_REQUESTS},{PUBLIC_ROUTES},le="5.0"}}',
            f'{DURATION}_bucket{{{PUBLIC_ROUTES},le="1.0"}}',
        ),
        by=("service",),
        error_budget=0.01,
        summary="{{ $labels.service }} takes more than 1 s for too many requests",
    ),
    ServiceLevel(
        name="gateway",
        alert="EvenToNightGatewayFailing",
        # Exclude HEAD, which clients such as the seed job use to poll for readiness.
        all='traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD"}',
        bad='traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD",code=~"5.."}',
        upstream_errors=f"{REQUESTS}{{{USER_ROUTES},{FAILED}}}",
        summary="the gateway has a high rate of 5xx responses",
    ),
    ServiceLevel(
        name="sign-in",
        alert="EvenToNightSignInFailing",
        all=f"{REQUESTS}{{{SIGN_IN}}}",
        bad=f"{REQUESTS}{{{SIGN_IN},{FAILED}}}",
        summary="users cannot sign in, register or stay signed in",
    ),
    ServiceLevel(
        name="sale",
        alert="EvenToNightSaleFailing",
        all=f"{REQUESTS}{{{SALE}}}",
        bad=f"{REQUESTS}{{{SALE},{FAILED}}}",
        summary="users cannot buy tickets, or payment webhooks are failing",
    ),
    ServiceLevel(
        name="delivery",
        alert="EvenToNightDeliverySlow",
        all="eventonight_message_delivery_seconds_count",
        good=('eventonight_message_delivery_seconds_bucket{le="10.0"}',),
        by=("service",),
        error_budget=0.01,
        summary="{{ $labels.service }} receives too many messages more than 10 s late",
    ),
    ServiceLevel(
        name="notifications",
        alert="EvenToNightNotificationsNotSent",
        all='eventonight_notification_deliveries_total{outcome!="skipped"}',
        bad='eventonight_notification_deliveries_total{outcome=~"postponed|failed"}',
        by=("channel",),
        error_budget=0.01,
        summary="notifications are not being delivered by {{ $labels.channel }}",
    ),
)


def main() -> None:
    """Print the rules as YAML."""
    rules = [level.burn_rate(window) for level in LEVELS for window in WINDOWS]
    rules += [level.rule() for level in LEVELS]
    document = {"groups": [{"name": "eventonight-slo", "rules": rules}]}
    yaml.safe_dump(document, sys.stdout, sort_keys=False, width=96)


if __name__ == "__main__":
    main()
