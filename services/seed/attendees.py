"""Creates the checkout questions of a demo event, and the barred list of its organizer."""

from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from typing import Literal

import msgspec

from services.seed.api import Api, Session

BAR_DURATION = timedelta(days=180)


class Question(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An optional question with options. The demo's buyers choose them in rotation."""

    label: str
    scope: Literal["order", "ticket"]
    options: tuple[str, ...]


class Bar(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An entry of a barred list."""

    name: str
    email: str
    reason: str


async def set_questions(
    api: Api, questions: Sequence[Question], event_id: str, organizer: Session
) -> None:
    """Replace the questions of an event."""
    body = {"questions": [{**msgspec.to_builtins(item), "kind": "choice"} for item in questions]}
    path = f"ticketing/events/{event_id}/questions"
    await api.call("PUT", path, json=body, headers=organizer.headers, expected={200})


def answers(questions: Sequence[Question], ticket_count: int) -> list[Mapping[str, object]]:
    """Return the `answers` of a checkout request."""
    return [
        {
            "question": question.label,
            "value": question.options[(ticket_count + (index or 0)) % len(question.options)],
            "itemIndex": index,
        }
        for question in questions
        for index in (range(ticket_count) if question.scope == "ticket" else [None])
    ]


async def add_bars(api: Api, bars: Sequence[Bar], organizer: Session) -> None:
    """Add entries to an organization's barred list."""
    path = f"ticketing/organizations/{organizer.id}/bars"
    expires_at = (datetime.now(UTC) + BAR_DURATION).isoformat()
    for bar in bars:
        body = {**msgspec.to_builtins(bar), "expiresAt": expires_at}
        await api.call("POST", path, json=body, headers=organizer.headers, expected={201})
