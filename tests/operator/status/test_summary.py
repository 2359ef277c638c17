"""Tests for status merge patches and drift accounting."""

from typing import Any

from hypothesis import given
from hypothesis import strategies as st

from eventonight_operator.engine.plan import Action
from eventonight_operator.spec.status import Drift
from eventonight_operator.status import status_fields

documents = st.recursive(
    st.integers(0, 3) | st.text("ab", max_size=2),
    lambda inner: st.dictionaries(st.text("ab", min_size=1, max_size=2), inner, max_size=3),
    max_leaves=8,
)


def applied(old: Any, change: Any) -> Any:
    """Return a document with a merge patch applied, as RFC 7386 says."""
    if not isinstance(change, dict):
        return change
    patched = dict(old) if isinstance(old, dict) else {}
    for key, value in change.items():
        if value is None:
            patched.pop(key, None)
        else:
            patched[key] = applied(patched.get(key), value)
    return patched


@given(
    st.dictionaries(st.text("ab", max_size=2), documents, max_size=4),
    st.dictionaries(st.text("ab", max_size=2), documents, max_size=4),
)
def test_merge_patch_reproduces_new_status_and_is_empty_if_unchanged(old: Any, new: Any) -> None:
    change = status_fields.merge_patch(old, new)
    assert (change == {}) == (old == new)
    assert applied(old, change) == new


def test_credential_spec_and_scaling_changes_are_not_drift_repairs() -> None:
    password = Action("x", "update", "user", "a", ("password: (hidden) -> (hidden)",))
    assert not status_fields.is_repair(password, secret_changed=True)
    assert status_fields.is_repair(password, secret_changed=False)
    hash_change = f"{status_fields.APPLIED_HASH}: a -> b"
    assert not status_fields.is_repair(
        Action("x", "update", "Deployment", "a", (hash_change,)), secret_changed=False
    )
    assert not status_fields.is_repair(Action("x", "create", "member", "a"), secret_changed=False)


def test_drift_lists_objects_newest_first_without_duplicates() -> None:
    drift = Drift()
    for name in "abcdb":
        repair = Action("x", "create", "queue", name)
        drift = status_fields.drifted(drift, [repair], "2026-12-31T00:00:00Z", corrected=True)
    assert drift.objects == ["queue/b", "queue/d", "queue/c", "queue/a"]
