"""Tests for adopting objects that the operator did not create."""

import pytest

from eventonight_operator.engine import adoption
from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.plan import Action, Fields, Key


def test_unowned_object_is_adopted_only_if_policy_allows() -> None:
    step = Action("x", "update", "vhost", "a", ("limit: 1 -> 2",))
    foreign = {"x/vhost/a"}

    def root(_: Action) -> str:
        return "x/vhost/a"

    with pytest.raises(SystemFaultError, match="limit: 1 -> 2"):
        adoption.check("IfMatching", [step], foreign, root)
    with pytest.raises(SystemFaultError, match="Never"):
        adoption.check("Never", [], foreign, root)
    adoption.check("Always", [step], foreign, root)
    adoption.check("IfMatching", [], foreign, root)
    adoption.check("IfMatching", [step], set(), root)
    extra = Action("x", "delete", "vhost-limit", "max-queues")
    with pytest.raises(SystemFaultError, match="vhost-limit max-queues already exists"):
        adoption.check("IfMatching", [extra], foreign, root)
    adoption.check("IfMatching", [extra], set(), root)


def test_owning_one_rotation_account_implies_owning_the_other() -> None:
    first = "x/user/a"
    second = "x/user/a~2"
    observed: dict[Key, Fields] = {("user", "a"): {}, ("user", "a~2"): {}}
    for known, other in ((first, second), (second, first)):
        assert adoption.unowned([other], observed, {known}) == frozenset()
    assert adoption.unowned([first], observed, set()) == {first}
    assert adoption.is_adoptable(first)
    assert not adoption.is_adoptable(second)
