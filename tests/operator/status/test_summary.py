"""A change of the status is the least that makes it true, and what counts as a repair."""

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
    found = dict(old) if isinstance(old, dict) else {}
    for key, value in change.items():
        if value is None:
            found.pop(key, None)
        else:
            found[key] = applied(found.get(key), value)
    return found


@given(
    st.dictionaries(st.text("ab", max_size=2), documents, max_size=4),
    st.dictionaries(st.text("ab", max_size=2), documents, max_size=4),
)
def test_a_status_change_is_exact_and_empty_for_equals(old: Any, new: Any) -> None:
    change = status_fields.merge_patch(old, new)
    assert (change == {}) == (old == new)
    assert applied(old, change) == new


def test_passing_credentials_on_is_no_repair() -> None:
    password = Action("x", "update", "user", "a", ("password: (hidden) -> (hidden)",))
    assert not status_fields.is_repair(password, secret_changed=True)
    assert status_fields.is_repair(password, secret_changed=False)
    wish = f"{status_fields.APPLIED_HASH}: a -> b"
    assert not status_fields.is_repair(
        Action("x", "update", "Deployment", "a", (wish,)), secret_changed=False
    )
    assert not status_fields.is_repair(Action("x", "create", "member", "a"), secret_changed=False)


def test_drift_names_the_newest_first_and_each_once() -> None:
    drift = Drift()
    for name in "abcdb":
        repair = Action("x", "create", "queue", name)
        drift = status_fields.drifted(drift, [repair], "2026-12-31T00:00:00Z", corrected=True)
    assert drift.objects == ["queue/b", "queue/d", "queue/c", "queue/a"]
