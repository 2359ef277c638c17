"""The synthetic journey, which buys and checks in a ticket in the services' sandboxes (ADR 106)."""

import asyncio
import secrets
from collections.abc import Mapping
from contextlib import suppress

from eventonight_operator.journey.login import KEYCLOAK, Login, fetch_token, read_login
from eventonight_operator.journey.outcome import Outcome, StepError, UnsupportedError
from eventonight_operator.journey.purchase import Purchase
from eventonight_operator.journey.sandbox import CLOSE_SECONDS, Sandbox

__all__ = ["MAX_SECONDS", "SERVICES", "Login", "Outcome", "read_login", "run"]

SERVICES = ("users", "events", "ticketing", "notifications", "interactions", "chat", "media")
# The first run creates indexes, and a run after an interrupted one waits for its lease.
MAX_SECONDS = 240.0
# The timeout of the diagnosis and of the sign-out.
OPTIONAL_SECONDS = 5.0
CLEANUP_SECONDS = 2 * (OPTIONAL_SECONDS + CLOSE_SECONDS)
OPEN = "open"
# What reading a response with an unexpected shape raises.
MALFORMED = (LookupError, TypeError, ValueError, AttributeError)


async def run(urls: Mapping[str, str], login: Login) -> Outcome:
    """Run the journey once. It usually takes a few seconds, and at most `MAX_SECONDS`.

    The addressed pods handle the journey's requests, messages and webhooks themselves, so a run
    against canaries also tests the canaries' consumers. Runs of one installation wait for each
    other. Cancellation is safe. No metric of the services counts the journey's work.

    Args:
        urls: The base URL of a pod or Service for each name in `SERVICES`, such as
            ``http://10.0.0.7:9050``. Other names are ignored.
        login: The result of `read_login`.
    """
    for name in SERVICES:
        if name not in urls:
            return Outcome("unsupported", OPEN, name, "the service has no URL")
    journey = _Journey(urls, login)
    try:
        async with asyncio.timeout(MAX_SECONDS - CLEANUP_SECONDS):
            await journey.run()
    except UnsupportedError as error:
        return Outcome("unsupported", journey.step, error.service, error.detail)
    except StepError as error:
        detail = error.detail + await journey.diagnose(error.service)
        return Outcome("failed", journey.step, error.service, detail)
    except TimeoutError:
        return Outcome("failed", journey.step, journey.service, "the journey took too long")
    except MALFORMED as error:
        return Outcome("failed", journey.step, journey.service, f"malformed response: {error!r}")
    finally:
        await asyncio.shield(journey.close())
    return Outcome("passed")


class _Journey:
    """One run. `step` and `service` describe what it is doing."""

    def __init__(self, urls: Mapping[str, str], login: Login) -> None:
        self._login = login
        self._run_id = secrets.token_hex(16)
        self._sandboxes = {name: Sandbox(name, urls[name], self._run_id) for name in SERVICES}
        self._purchase = Purchase(self._sandboxes, self._run_id, login.secrets[0])
        self.step = OPEN
        self.service = KEYCLOAK

    async def run(self) -> None:
        token = await fetch_token(self._login)
        # The first sandbox is opened alone and closed last, so it serializes concurrent runs.
        first, *others = self._sandboxes.values()
        self.service = first.service
        await first.open(token)
        results = await asyncio.gather(
            *(sandbox.open(token) for sandbox in others), return_exceptions=True
        )
        if errors := [error for error in results if error is not None]:
            raise max(errors, key=lambda error: isinstance(error, UnsupportedError))
        for step in self._purchase.steps:
            self.step = step.name
            self.service = step.service
            await step.run()

    async def diagnose(self, service: str) -> str:
        """Return what a service reports about its jobs, as a suffix for the detail."""
        if self.step == OPEN:
            return ""
        with suppress(StepError, TimeoutError, *MALFORMED):
            async with asyncio.timeout(OPTIONAL_SECONDS):
                status = await self._sandboxes[service].call("GET", "")
            problems = [f"{name} is not running" for name in status["stoppedJobs"][:1]]
            return "".join(f"; {text}" for text in (*problems, status["lastError"]) if text)
        return ""

    async def close(self) -> None:
        with suppress(TimeoutError):
            async with asyncio.timeout(OPTIONAL_SECONDS):
                await self._purchase.sign_out()
        first, *others = self._sandboxes.values()
        await asyncio.gather(*(sandbox.close() for sandbox in others))
        await first.close()
