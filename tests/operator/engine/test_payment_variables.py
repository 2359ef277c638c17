"""The environment that `spec.payments` gives the ticketing service."""

from typing import Any

import pytest

from cluster.resource_samples import DOCUMENT, changed
from eventonight_operator import spec
from eventonight_operator.engine.environment import Variable, variables_for

STRIPE = {"provider": "stripe", "secretRef": {"name": "stripe"}}
PREFIXES = ("PAYOUT_", "PLATFORM_FEE_", "SETTLEMENT_")


def settlement_variables(payments: dict[str, Any], service: str = "ticketing") -> dict[str, str]:
    resource = spec.decode(changed("spec/payments", payments))
    variables = variables_for(resource.spec, service, address=lambda peer: peer.name)
    return {
        variable.name: variable.value
        for variable in variables
        if variable.name.startswith(PREFIXES)
    }


def test_settlement_settings_reach_only_ticketing() -> None:
    payments = DOCUMENT["spec"]["payments"]
    assert settlement_variables(payments) == {
        "PAYOUT_MODE": "connect",
        "PAYOUT_DELAY_DAYS": "0",
        "PAYOUT_REQUIRE_SECOND_FACTOR": "false",
        "PLATFORM_FEE_PERCENT": "2.5",
        "PLATFORM_FEE_FIXED": "EUR=0.37,USD=0.37",
        "SETTLEMENT_CURRENCIES": "USD,EUR,GBP",
    }
    assert settlement_variables(payments, "events") == {}


@pytest.mark.parametrize(
    "payments",
    [
        STRIPE,
        {**STRIPE, "payouts": {"mode": "manual", "delayDays": 3}, "fee": {}, "currencies": []},
        {"provider": "none", "fee": {"percent": "2.5"}},
    ],
)
def test_default_or_unused_settings_add_no_variables(payments: dict[str, Any]) -> None:
    assert settlement_variables(payments) == {}


def test_debt_limit_of_zero_reaches_ticketing() -> None:
    payments = {**STRIPE, "payouts": {"debtLimit": 0}}
    assert settlement_variables(payments) == {"PAYOUT_DEBT_LIMIT": "0"}


@pytest.mark.parametrize(
    ("is_required", "sends_email", "expected"),
    [(True, True, True), (False, True, False), (True, False, False)],
)
def test_step_up_codes_need_the_second_factor_setting_and_a_mail_server(
    *, is_required: bool, sends_email: bool, expected: bool
) -> None:
    document = changed("spec/payments/payouts/requireSecondFactor", is_required)
    if not sends_email:
        del document["spec"]["identity"]["realm"]["mail"]
    variables = variables_for(spec.decode(document).spec, "users", address=lambda peer: peer.name)
    assert (Variable("STEP_UP_EMAIL_CODES", "true") in variables) is expected
