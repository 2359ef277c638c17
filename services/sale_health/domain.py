"""The verdict on tonight's sale: alerts and a few graphs in, a colour and its reason out; no I/O.

It has no thresholds of its own. Alerts have them, and what an alert is about decides the colour.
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
    "selling",
    "quiet",
]
Values = Sequence[float | None]

# Each reason's colour, and its words for terminals. Of several reasons the first one counts.
VERDICTS: Final[Mapping[Reason, tuple[State, str]]] = {
    "miscounted": ("red", "Places or money do not add up."),
    "failing": ("red", "Tickets cannot be bought, or not by everybody."),
    "beginning": ("amber", "Something that the sale needs has just begun to fail."),
    "slow": ("amber", "Tickets are sold, but slowly."),
    "troubled": ("amber", "The sale goes on. Something else needs a look."),
    "recovered": ("amber", "All works again. The alerts end within half an hour."),
    "notWatched": ("unknown", "Not watched: no Prometheus is named."),
    "silent": ("unknown", "Not watched: Prometheus does not answer."),
    "unseen": ("unknown", "Not watched: Prometheus does not see the sale, or has no alerts."),
    "selling": ("green", "All is well, and tickets are sold."),
    "quiet": ("green", "All is well. Nobody buys at the moment."),
}

# What a buyer passes through, and what these cannot do without; messages wait for the broker.
SALE_SERVICES: Final = ("frontend", "users", "events", "ticketing")
SALE_DEPENDENCIES: Final = ("mongodb", "keycloak", "payments")
# What alerts say of the sale; those that name a service or a server only if the sale needs it.
# Every other one says that something else needs a look.
MEANINGS: Final[Mapping[str, Reason]] = {
    "EvenToNightPlacesDoNotAddUp": "miscounted",
    "EvenToNightMoneyDoesNotAddUp": "miscounted",
    "EvenToNightSaleFailing": "failing",
    "EvenToNightSignInFailing": "failing",
    "EvenToNightGatewayFailing": "failing",
    "EvenToNightGatewayGone": "failing",
    "EvenToNightServiceFailing": "failing",
    "EvenToNightServiceGone": "failing",
    "EvenToNightDependencyDown": "failing",
    "EvenToNightServiceSlow": "slow",
}

STEP_SECONDS: Final = 300
STEPS: Final = 72
LATELY: Final = 12  # steps


def _counted(selector: str) -> str:
    """Return how often something happened in each step: never, where only the sale is seen."""
    happened = f"sum(increase({selector}[{STEP_SECONDS}s]))"
    return f"{happened} or 0 * max(eventonight_unpaid_orders{{@}})"


# The graphs, by name; `@` stands for what selects this installation.
QUERIES: Final[Mapping[str, str]] = {
    "holds": 'max(eventonight_places{@,state="held"})',
    "sales": _counted(
        'eventonight_messages_published_total{@,routing_key="payments.order.confirmed"}'
    ),
    "payments": "max(eventonight_unpaid_orders{@})",
    "stock": 'max(eventonight_places{@,state="free"})',
    "door": _counted(
        'eventonight_http_requests_total{@,service="ticketing",'
        'route=~".*/(verify|admission)",status="200"}'
    ),
}


class Alert(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """An alert that is on, or a critical one that soon will be.

    Args:
        name: the rule's.
        summary: what is wrong, in English.
        severity: critical or warning.
        is_firing: whether it is on already.
        since: when it began.
        page: where people read what to do, empty where nobody said.
        service: the one that it names, if any.
        dependency: the server that it names, if any.
        has_recovered: of a service level, whether all went well for five minutes.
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
        """What it says of the sale."""
        if self.has_recovered:
            return "recovered"
        of_other_service = self.service not in {"", *SALE_SERVICES}
        of_other_server = self.dependency not in {"", *SALE_DEPENDENCIES}
        if self.name not in MEANINGS or of_other_service or of_other_server:
            return "troubled"
        return MEANINGS[self.name] if self.is_firing else "beginning"


class SaleNight(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """How tonight's sale goes; this is on the wire, too.

    Args:
        state: the colour.
        reason: why.
        message: the same in English.
        checked_at: when.
        alerts: what is on, the worst first.
        graphs: by name, a value for each step until now; none where nobody knows.
        step_seconds: length of a step.
        consoles: where there is more to see, by name.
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
    """Return alerts by what they say of the sale, then those that are on, then by severity."""
    reasons = list(VERDICTS)
    return sorted(
        alerts,
        key=lambda one: (
            reasons.index(one.meaning),
            not one.is_firing,
            one.severity != "critical",
            one.name,
        ),
    )


def reason(alerts: Collection[Alert], graphs: Mapping[str, Values], *, is_judged: bool) -> Reason:
    """Return what is to be said of the sale.

    Args:
        alerts: those that are on.
        graphs: of `QUERIES`, by name.
        is_judged: whether somebody would alert at all.
    """
    if alerts:
        return worst_first(alerts)[0].meaning
    stock = graphs.get("stock", ())
    sales = graphs.get("sales", ())
    if not is_judged or not stock or stock[-1] is None:
        return "unseen"
    return "selling" if any(sales[-LATELY:]) else "quiet"
