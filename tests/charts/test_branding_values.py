"""The chart's branding values."""

import json
import textwrap

import pytest

from charts.test_backup_values import valid_spec
from cluster import helm
from cluster.resource_samples import BRANDING, logo
from eventonight_operator.spec.branding import LANGUAGES

pytestmark = pytest.mark.charts


def test_default_values_declare_no_branding() -> None:
    assert "branding" not in valid_spec(helm.render())


def test_branding_with_wrapped_logo_reaches_the_resource() -> None:
    wrapped = textwrap.fill(BRANDING["logo"], 76) + "\n"
    assert valid_spec(helm.render(branding={**BRANDING, "logo": wrapped}))["branding"] == BRANDING


def test_values_schema_has_the_languages_of_the_resource() -> None:
    schema = json.loads((helm.CHART / "values.schema.json").read_text())
    assert schema["definitions"]["language"]["enum"] == list(LANGUAGES)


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
