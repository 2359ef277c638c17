"""Merging the contributions of features."""

from pathlib import Path
from unittest.mock import AsyncMock, MagicMock, Mock

import pytest
from pymongo import IndexModel

from services.ticketing import api, app
from services.ticketing.core.wiring import Feature, merge
from ticketing.wiring import core_on


def test_merge_concatenates_indexes_of_one_collection() -> None:
    by_event, by_user = IndexModel("eventId"), IndexModel("userId")
    merged = merge(
        Feature(indexes=[{"orders": [by_event]}]),
        Feature(indexes=[{"orders": [by_user]}, {"scans": [by_event]}]),
    )
    assert merged.indexes_by_collection == {"orders": [by_event, by_user], "scans": [by_event]}


def test_merge_preserves_order_of_hooks() -> None:
    first, second = AsyncMock(), AsyncMock()
    merged = merge(Feature(reapply_revocations=[first]), Feature(reapply_revocations=[second]))
    assert merged.reapply_revocations == [first, second]


@pytest.mark.parametrize(
    ("feature", "kind"),
    [
        (Feature(dependencies={"same": object()}), "dependency"),
        (Feature(jobs={"same": AsyncMock()}), "job"),
        (Feature(checks={"same": AsyncMock()}), "health check"),
    ],
)
def test_merge_rejects_duplicate_name(feature: Feature, kind: str) -> None:
    with pytest.raises(ValueError, match=f"two features define the {kind} 'same'"):
        merge(feature, feature)


def test_service_includes_every_feature_package(monkeypatch: pytest.MonkeyPatch) -> None:
    packages = {path.parent.name for path in Path(app.__file__).parent.glob("*/wiring.py")}
    packages.remove("rehearsal")  # A command, which the running service does not include.
    recorded_merge = Mock(wraps=merge)
    monkeypatch.setattr(app, "merge", recorded_merge)
    app.build_features(core_on(MagicMock()), Mock())
    assert len({id(feature) for feature in recorded_merge.call_args.args}) == len(packages)


def test_api_includes_every_http_layer() -> None:
    paths = Path(api.__file__).parent.glob("*/http*")
    expected = {f"services.ticketing.{path.parent.name}.http" for path in paths}
    assert {layer.__name__ for layer in api.HTTP_LAYERS} == expected
