"""Alerts on what people are promised, for Prometheus: how fast each promise's allowance is used up.

A promise allows a small part of requests to fail within 30 days. A burn rate of 1 uses that up in
just that time. People are called at 14.4 over an hour (2 % of the allowance is gone) and at 6 over
six hours (5 %), if it still goes on: that is what the short windows are for.

usage: python -m local.monitoring.service_levels
"""

import sys
from dataclasses import dataclass
from typing import Any

import yaml

Document = dict[str, Any]

# The long window of each pair counts only with as many failures: one of three is no alarm.
FEWEST_FAILURES = 10
LONG_WINDOWS = frozenset({"1h", "6h"})
WINDOWS = ("5m", "30m", "1h", "6h")
PAGE = "docs/alerts/people.md"

REQUESTS = "eventonight_http_requests_total"
DURATION = "eventonight_http_request_duration_seconds"
SIGN_IN_ROUTES = "/login|/refresh|/register|/session.*"
SALE_ROUTES = "/checkout-sessions.*|/webhooks/.*"
SIGN_IN = f'service="users",route=~"{SIGN_IN_ROUTES}"'
SALE = f'service="ticketing",route=~"{SALE_ROUTES}"'
# Whoever measures is no person.
PEOPLE = 'route!~"/health.*|/metrics"'
# A failure counts for one promise, so that a fault is one alert.
OTHERS = f'{PEOPLE},route!~"{SIGN_IN_ROUTES}|{SALE_ROUTES}"'
# Passwords are hashed slowly on purpose, and a picture is decoded before it is taken.
LENGTHY = 'method="POST",service=~"users|events|media"'
FAILED = 'status=~"5.."'


@dataclass(frozen=True, kw_only=True)
class Level:
    """One promise.

    Args:
        name: label of its burn rates.
        alert: told when it is broken.
        all: selects the counter of what is promised.
        bad: selects those that failed, or, with `good`, is empty.
        good: select buckets of those that did not; of each series the first that is found counts.
        passed_on: selects failures that have alerts of their own; silent while they are most.
        by: labels that each have the promise to themselves.
        allowance: part that may fail.
        summary: what people meet.
    """

    name: str
    alert: str
    all: str
    bad: str = ""
    good: tuple[str, ...] = ()
    passed_on: str = ""
    by: tuple[str, ...] = ()
    allowance: float = 0.001
    summary: str

    def burn_rate(self, window: str) -> Document:
        """Return the rule that records how fast the allowance is used up."""
        total = self._increase(window, self.all)
        bad = self._increase(window, self.bad) if self.bad else ""
        bad = bad or f"{total} - {self._increase(window, *self.good)}"
        if window in LONG_WINDOWS:
            bad = f"{bad} > {FEWEST_FAILURES}"
        return {
            "record": f"eventonight:burn_rate:{window}",
            "expr": f"({bad}) / {total} / {self.allowance:g}",
            "labels": {"level": self.name},
        }

    def _increase(self, window: str, *selectors: str) -> str:
        counted = " or ignoring (le) ".join(f"increase({one}[{window}])" for one in selectors)
        return f"sum by ({', '.join(('namespace', *self.by))}) ({counted})"

    def rule(self) -> Document:
        """Return the alert."""

        def burns(window: str, rate: float) -> str:
            return f'eventonight:burn_rate:{window}{{level="{self.name}"}} > {rate:g}'

        fast = f"{burns('1h', 14.4)} and {burns('5m', 14.4)}"
        slow = f"{burns('6h', 6)} and {burns('30m', 6)}"
        # An alert has the value of the first that holds: 0 tells tonight's page that it is over.
        over = f'eventonight:burn_rate:5m{{level="{self.name}"}} == 0 and {slow}'
        when = {"expr": f"({over}) or ({fast}) or ({slow})"}
        if self.passed_on:
            # An earlier outage of a service hides none that begins now.
            most = f"{self._own('30m')} < 0 unless {self._own('5m')} > {FEWEST_FAILURES}"
            # The two counters are scraped at different moments.
            when = {"expr": f"({when['expr']}) unless on (namespace) ({most})", "for": "1m"}
        return {
            "alert": self.alert,
            **when,
            "labels": {"severity": "critical"},
            "annotations": {
                "summary": self.summary,
                "runbook_url": f"{PAGE}#{self.alert.lower()}",
            },
        }

    def _own(self, window: str) -> str:
        """Return by how many its own failures outnumber those that it passes on."""
        bad = self._increase(window, self.bad)
        passed_on = self._increase(window, self.passed_on)
        return f"({bad} - 2 * {passed_on} or {bad})"


LEVELS = (
    Level(
        name="availability",
        alert="EvenToNightServiceFailing",
        all=f"{REQUESTS}{{{OTHERS}}}",
        bad=f"{REQUESTS}{{{OTHERS},{FAILED}}}",
        by=("service",),
        summary="{{ $labels.service }} fails to answer too many requests",
    ),
    Level(
        name="latency",
        alert="EvenToNightServiceSlow",
        all=f"{DURATION}_count{{{PEOPLE}}}",
        good=(
            f'{DURATION}_bucket{{{LENGTHY},{PEOPLE},le="5.0"}}',
            f'{DURATION}_bucket{{{PEOPLE},le="1.0"}}',
        ),
        by=("service",),
        allowance=0.01,
        summary="{{ $labels.service }} takes more than 1 s for too many requests",
    ),
    Level(
        name="gateway",
        alert="EvenToNightGatewayFailing",
        # HEAD is how programs ask whether something is there yet, the demo's job among them.
        all='traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD"}',
        bad='traefik_entrypoint_requests_total{entrypoint="web",method!="HEAD",code=~"5.."}',
        passed_on=f"{REQUESTS}{{{PEOPLE},{FAILED}}}",
        summary="too many requests from outside get no answer, or an error",
    ),
    Level(
        name="sign-in",
        alert="EvenToNightSignInFailing",
        all=f"{REQUESTS}{{{SIGN_IN}}}",
        bad=f"{REQUESTS}{{{SIGN_IN},{FAILED}}}",
        summary="people cannot sign in, register or stay signed in",
    ),
    Level(
        name="sale",
        alert="EvenToNightSaleFailing",
        all=f"{REQUESTS}{{{SALE}}}",
        bad=f"{REQUESTS}{{{SALE},{FAILED}}}",
        summary="people cannot buy tickets, or what they paid is not taken notice of",
    ),
    Level(
        name="delivery",
        alert="EvenToNightDeliverySlow",
        all="eventonight_message_delivery_seconds_count",
        good=('eventonight_message_delivery_seconds_bucket{le="10.0"}',),
        by=("service",),
        allowance=0.01,
        summary="{{ $labels.service }} learns of too many changes more than 10 s late",
    ),
    Level(
        name="news",
        alert="EvenToNightNewsNotSent",
        all='eventonight_news_total{outcome!="needless"}',
        bad='eventonight_news_total{outcome=~"postponed|given_up"}',
        by=("channel",),
        allowance=0.01,
        summary="news does not reach people by {{ $labels.channel }}",
    ),
)


def main() -> None:
    """Print the rules as YAML."""
    rules = [level.burn_rate(window) for level in LEVELS for window in WINDOWS]
    rules += [level.rule() for level in LEVELS]
    document = {"groups": [{"name": "eventonight-people", "rules": rules}]}
    yaml.safe_dump(document, sys.stdout, sort_keys=False, width=96)


if __name__ == "__main__":
    main()
