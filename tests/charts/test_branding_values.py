"""The chart's branding values."""

import textwrap

import pytest

from charts.test_backup_values import valid_spec
from cluster import helm
from cluster.resource_samples import BRANDING, logo

pytestmark = pytest.mark.charts


def test_default_values_declare_no_branding() -> None:
    assert "branding" not in valid_spec(helm.render())


def test_branding_with_wrapped_logo_reaches_the_resource() -> None:
    wrapped = textwrap.fill(BRANDING["logo"], 76) + "\n"
    assert valid_spec(helm.render(branding={**BRANDING, "logo": wrapped}))["branding"] == BRANDING


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("name", "<b>"),
        ("logo", logo((512, 256))),
        ("logo", logo() + "A" * 90_000),
        ("accentColor", "pink"),
        ("defaultCity", "$(HOST)"),
        ("defaultLanguage", "en"),
        ("languages", ["it", "pl"]),
    ],
    ids=lambda value: str(value)[:16],
)
def test_invalid_value_is_rejected_with_its_field(field: str, value: object) -> None:
    error = helm.run_template(branding={**BRANDING, field: value}).stderr
    assert f"branding.{field}" in error.replace("/", ".")
