"""The result of a journey."""

from typing import Literal, NamedTuple


class Outcome(NamedTuple):
    """The result of one run.

    Args:
        state: ``unsupported`` means that a service is missing or its release has no journey.
        step: The step that did not succeed, such as ``checkout``. Empty if the run passed.
        service: The service of that step. It is ``keycloak`` if the operator got no token.
        detail: What the step expected and what happened. It contains no secret.
    """

    state: Literal["passed", "failed", "unsupported"]
    step: str = ""
    service: str = ""
    detail: str = ""


class StepError(Exception):
    """A service did not do what the current step expects."""

    def __init__(self, service: str, detail: str) -> None:
        super().__init__(f"{service}: {detail}")
        self.service = service
        self.detail = detail


class UnsupportedError(StepError):
    """A service's release has no sandbox."""
