"""Types and validation rules of ``spec.payments``."""

import re
from typing import Annotated, Literal

from msgspec import Meta, field

from eventonight_operator.spec.rule import Node, Rule
from eventonight_operator.spec.value_types import Camel, SecretRef, Url

MAX_CURRENCIES = 64
_CURRENCY = "^[A-Z]{3}$"
_USES_CONNECT = "(has(self.payouts) && self.payouts.mode == 'connect')"
_LISTS_CURRENCIES = "(has(self.currencies) && size(self.currencies) > 0)"
_DECIMALS = r"(\.[0-9]{1,2})?"

Currency = Annotated[str, Meta(pattern=_CURRENCY, max_length=3)]
# Decimals are strings, because the Kubernetes API conventions rule out floating-point numbers.
Percent = Annotated[str, Meta(pattern=rf"^(50(\.00?)?|[1-4]?[0-9]{_DECIMALS})$", max_length=5)]
Amount = Annotated[str, Meta(pattern=rf"^(0|[1-9][0-9]{{0,4}}){_DECIMALS}$", max_length=8)]


class Payouts(Camel, frozen=True, kw_only=True, rename="camel"):
    """How and when organizers are paid."""

    mode: Annotated[
        Literal["manual", "connect"],
        Meta(
            description="connect transfers the revenue to the organizer's Stripe Connect account, "
            "which organizers must set up before they can offer paid tickets. manual shows the "
            "amount owed, and an administrator records the bank transfer with kubectl etn payouts."
        ),
    ] = "manual"
    delay_days: Annotated[
        int, Meta(ge=0, le=90, description="Days from the end of an event until its payout is due.")
    ] = 3
    objection_hours: Annotated[
        int,
        Meta(
            ge=0,
            le=336,
            description="Hours for which payouts are paused after a change of an organizer's "
            "seller details or bank account, so that its owners can object. 0 disables the pause, "
            "which is safe only in a demo.",
        ),
    ] = 72
    require_second_factor: Annotated[
        bool,
        Meta(
            description="Whether users must have signed in with a second factor to change seller "
            "details or to open the payout account. It also makes organizations and team members "
            "confirm sensitive actions with an emailed code, until they have had a second factor "
            "for a week."
        ),
    ] = True
    debt_limit: Annotated[
        int,
        Meta(
            ge=0,
            le=1_000_000_000,
            description="Total debt of one organizer up to which refunds after a payout are sent "
            "without an administrator's approval. It is in major units of the first entry in "
            "currencies, or of USD without that list.",
        ),
    ] = 500


class Fee(Camel, frozen=True, kw_only=True, rename="camel"):
    """The platform fee of each paid order."""

    percent: Annotated[
        Percent,
        Meta(
            description="Percentage of the ticket prices, as a string from 0 to 50 with at most "
            'two decimals, e.g. "2.5".'
        ),
    ] = "0"
    fixed: Annotated[
        dict[str, Amount],
        Meta(
            max_length=MAX_CURRENCIES,
            description="Fixed amount per order for each currency, as a string in major units, "
            'e.g. EUR: "0.37". Other currencies have no fixed fee.',
        ),
    ] = field(default_factory=dict)


class Payments(Camel, frozen=True, kw_only=True, rename="camel"):
    """Payment provider, platform fee and payouts for ticket sales."""

    provider: Annotated[
        Literal["none", "simulated", "stripe"],
        Meta(
            description="Payment provider. stripe takes real payments. simulated uses the "
            "payment simulator and charges nothing. none issues tickets without payment, and has "
            "no fees, receipts or payouts."
        ),
    ] = "none"
    url: Annotated[Url, Meta(description="URL of the payment simulator.")] | None = None
    secret_ref: (
        Annotated[
            SecretRef, Meta(description="Secret with the provider's secretKey and webhookSecret.")
        ]
        | None
    ) = None
    payouts: (
        Annotated[
            Payouts,
            Meta(description="How and when organizers are paid. If unset, payouts are manual."),
        ]
        | None
    ) = None
    fee: (
        Annotated[
            Fee,
            Meta(
                description="Platform fee of each paid order. If unset, there is no fee. A change "
                "does not affect events that already have a ticket type."
            ),
        ]
        | None
    ) = None
    currencies: (
        Annotated[
            tuple[Currency, ...],
            Meta(
                max_length=MAX_CURRENCIES,
                description="ISO 4217 codes of the currencies in which organizers can sell "
                "tickets. List the currencies that the provider account settles in. The first is "
                "the default. If unset or empty, all supported currencies are allowed.",
            ),
        ]
        | None
    ) = None


def _uses_connect(payments: Node) -> bool:
    return bool((payments.get("payouts") or {}).get("mode") == "connect")


def _has_unique_currencies(payments: Node) -> bool:
    currencies = payments.get("currencies") or []
    return len(set(currencies)) == len(currencies)


def _has_fixed_fees_only_in_listed_currencies(payments: Node) -> bool:
    currencies = payments.get("currencies")
    fixed_fees = (payments.get("fee") or {}).get("fixed", {})
    return not currencies or set(fixed_fees) <= set(currencies)


PAYMENT_RULES: tuple[Rule, ...] = (
    Rule(
        path="spec.payments",
        cel="self.provider == 'none' || has(self.secretRef)",
        message="provider needs secretRef",
        check=lambda node: node.get("provider", "none") == "none" or "secretRef" in node,
    ),
    Rule(
        path="spec.payments",
        cel="(self.provider == 'simulated') == has(self.url)",
        message="url is required for provider simulated and not allowed for other providers",
        check=lambda node: (node.get("provider") == "simulated") == ("url" in node),
    ),
    Rule(
        path="spec.payments",
        cel=f"!{_USES_CONNECT} || self.provider != 'none'",
        message="payouts.mode connect needs provider stripe or simulated",
        check=lambda node: not _uses_connect(node) or node.get("provider", "none") != "none",
    ),
    Rule(
        path="spec.payments",
        cel=f"!{_USES_CONNECT} || {_LISTS_CURRENCIES}",
        message="payouts.mode connect needs at least one entry in currencies",
        check=lambda node: not _uses_connect(node) or bool(node.get("currencies")),
    ),
    Rule(
        path="spec.payments",
        cel="!has(self.currencies) || "
        "self.currencies.all(a, self.currencies.exists_one(b, b == a))",
        message="currencies must be unique",
        check=_has_unique_currencies,
    ),
    Rule(
        path="spec.payments",
        cel=f"!{_LISTS_CURRENCIES} || !has(self.fee) || "
        "self.fee.fixed.all(code, code in self.currencies)",
        message="fee.fixed names a currency that is not in currencies",
        check=_has_fixed_fees_only_in_listed_currencies,
    ),
    Rule(
        path="spec.payments.fee",
        cel=f"self.fixed.all(code, code.matches('{_CURRENCY}'))",
        message="the keys of fixed must be upper-case ISO 4217 currency codes",
        check=lambda node: all(re.fullmatch(_CURRENCY, code) for code in node.get("fixed", {})),
    ),
)
