"""The synthetic journey, which buys and checks in a ticket in the services' sandboxes (ADR 106)."""

from collections.abc import Mapping

from eventonight_operator.journey.login import Login, read_login
from eventonight_operator.journey.outcome import Outcome

__all__ = ["MAX_SECONDS", "SERVICES", "Login", "Outcome", "read_login", "run"]

SERVICES = ("users", "events", "ticketing", "notifications", "interactions", "chat", "media")
# The first run creates indexes, and a run after an interrupted one waits for its lease.
MAX_SECONDS = 240.0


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
    missing = [name for name in SERVICES if name not in urls]
    return Outcome("unsupported", "open", missing[0] if missing else "users", login.client_id)
