"""The chart's payout, fee and currency values."""

import pytest

from charts.test_backup_values import valid_spec
from cluster import helm
from cluster.helm import Object

pytestmark = pytest.mark.charts


@pytest.mark.parametrize("payments", [{}, {"payouts": None, "fee": None, "currencies": None}])
def test_default_or_missing_values_render_no_settlement_fields(payments: Object) -> None:
    rendered = valid_spec(helm.render(payments=payments))["payments"]
    assert set(rendered) == {"provider", "url", "secretRef"}


@pytest.mark.parametrize(("percent", "amount"), [(2.5, 0.37), ("2.5", "0.37")])
def test_fee_numbers_are_rendered_as_strings(percent: float | str, amount: float | str) -> None:
    payments = {
        "payouts": {"mode": "connect", "delayDays": 0, "debtLimit": 0},
        "fee": {"percent": percent, "fixed": {"EUR": amount, "IDR": 5000}},
        "currencies": ["EUR", "IDR", "NOK"],
    }
    rendered = valid_spec(helm.render(payments=payments))["payments"]
    assert rendered["payouts"] == payments["payouts"]
    assert rendered["fee"] == {"percent": "2.5", "fixed": {"EUR": "0.37", "IDR": "5000"}}
    assert rendered["currencies"] == payments["currencies"]


@pytest.mark.parametrize(
    ("payments", "message"),
    [
        ({"payouts": {"mode": "connect"}}, "set payments.currencies"),
        ({"provider": "none", "payouts": {"mode": "connect"}}, "set payments.provider"),
        ({"payouts": {"delayDays": 91}}, "delayDays"),
        ({"payouts": {"debtLimit": -1}}, "debtLimit"),
        ({"fee": {"percent": 50.5}}, "payments.fee.percent"),
        ({"fee": {"percent": "2,5"}}, "payments.fee.percent"),
        ({"fee": {"fixed": {"EUR": 0.375}}}, "payments.fee.fixed.EUR: expected"),
        ({"fee": {"fixed": {"USD": 1}}, "currencies": ["EUR"]}, "payments.fee.fixed.USD: add"),
    ],
)
def test_invalid_values_fail_and_name_the_value(payments: Object, message: str) -> None:
    result = helm.run_template(payments=payments)
    assert result.returncode != 0
    assert message in result.stderr


def test_only_demo_switches_off_the_protection_of_payouts() -> None:
    payouts = valid_spec(helm.render("dev"))["payments"]["payouts"]
    assert (payouts["objectionHours"], payouts["requireSecondFactor"]) == (0, False)
    assert "payouts" not in valid_spec(helm.render())["payments"]
