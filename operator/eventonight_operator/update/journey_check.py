"""Runs the synthetic journey on the new version during an update, and judges its outcome."""

import math
from collections.abc import Callable, Mapping

from msgspec.structs import replace

from eventonight_operator.engine.secretstore import SecretStore
from eventonight_operator.journey import Outcome
from eventonight_operator.spec import EvenToNight
from eventonight_operator.update import journeys
from eventonight_operator.update.analysis import Observation

INTERVAL_SECONDS = 10
NOT_RUN = Observation(name="journey", state="pending", detail="no run has finished yet")


class JourneyCheck:
    """Repeats the journey in the background, and reports its latest result at each check."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._background = journeys.Background[Observation]()
        self._latest = NOT_RUN
        self._due = -math.inf
        self._had_outage = False

    async def reset(self) -> None:
        """Cancel the current run and discard the results, which apply only to their phase."""
        await self._background.stop()
        self._latest = NOT_RUN
        self._due = -math.inf

    def observe(self, *, has_outage: bool) -> Observation:
        """Return the latest result. An outage at any check during a run excuses its failure."""
        self._had_outage |= has_outage
        result = self._background.take()
        if result is None:
            return replace(self._latest, is_repeated=True)
        is_excused = result.state == "failed" and self._had_outage
        self._latest = replace(result, has_outage=result.has_outage or is_excused)
        return self._latest

    def start_if_due(
        self,
        resource: EvenToNight,
        secrets: SecretStore,
        urls: Mapping[str, str],
        stable_urls: Mapping[str, str],
    ) -> None:
        """Start a run on the new pods. `stable_urls` is empty if no old pods remain."""
        if self._background.is_idle and self._clock() >= self._due:
            self._due = self._clock() + INTERVAL_SECONDS
            self._had_outage = False
            self._background.start(_compare(resource, secrets, urls, stable_urls))


async def _compare(
    resource: EvenToNight,
    secrets: SecretStore,
    urls: Mapping[str, str],
    stable_urls: Mapping[str, str],
) -> Observation:
    new = await journeys.run(resource, secrets, urls)
    if new.state == "passed":
        return Observation(name="journey", state="passed")
    old = await journeys.run(resource, secrets, stable_urls) if stable_urls else None
    return judge(new, old)


def judge(new: Outcome, old: Outcome | None) -> Observation:
    """Decide whether the release is to blame for a journey that did not pass on the new pods."""
    detail = journeys.describe(new)
    fails_on_both = old is not None and old.state == new.state
    if fails_on_both:
        detail = f"{detail}; the old version does not pass either"
    is_outside_release = new.service in {"keycloak", "operator"}
    return Observation(
        name="journey",
        state="failed",
        detail=detail,
        has_outage=fails_on_both or is_outside_release,
    )
