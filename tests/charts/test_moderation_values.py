"""The chart's values for administrators, seller approval and legal texts."""

import pytest

from charts.test_backup_values import valid_spec
from cluster import helm

pytestmark = pytest.mark.charts


@pytest.mark.parametrize(("profile", "is_demo"), [("default", False), ("dev", True)])
def test_only_demo_has_sample_texts_and_skips_approval(profile: str, *, is_demo: bool) -> None:
    objects = helm.render(profile)
    spec = valid_spec(objects)
    assert "administrators" not in spec["identity"]
    assert spec["abuseProtection"]["requireSellerApproval"] is not is_demo
    assert len(helm.get(objects, "ConfigMap", "legal")["data"]) == (15 if is_demo else 0)


def test_configured_values_reach_resource_and_replace_sample_texts() -> None:
    text = '## Città: "{{ x }}"\n\n$(HOST)\n'
    legal = {"contactEmail": "legal@night.example", "terms": {"it": text}}
    objects = helm.render(
        "dev",
        administrators=["alba@night.example"],
        supportAgents=["ugo@night.example"],
        legal=legal,
    )
    spec = valid_spec(objects)
    assert spec["identity"]["administrators"] == ["alba@night.example"]
    assert spec["identity"]["supportAgents"] == ["ugo@night.example"]
    assert spec["legal"] == {"contactEmail": "legal@night.example", "configMapName": "legal"}
    assert helm.get(objects, "ConfigMap", "legal")["data"] == {"terms.it.md": text}


def test_administrator_that_is_no_email_address_is_rejected() -> None:
    assert "administrators" in helm.run_template(administrators=["alba"]).stderr
