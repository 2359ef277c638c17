"""Tests for the Kubernetes events emitted when a deletion finishes."""

from eventonight_operator.controller import deletion
from eventonight_operator.kube.events import MAX_NOTE_BYTES


def test_final_events_report_orphaned_and_retained_objects() -> None:
    events = deletion.final_events(
        deletion.Progress(orphans=("rabbitmq/vhost/a",)), ["keycloak/realm/b"]
    )
    assert [(kind, reason) for kind, reason, _ in events] == [
        ("Warning", "Orphaned"),
        ("Normal", "Retained"),
    ]
    assert deletion.final_events(deletion.Progress(), []) == []


def test_long_lists_are_split_into_events_that_name_every_object() -> None:
    entries = tuple(f"rabbitmq/user/club-{number}-ticketing" for number in range(100))
    events = deletion.final_events(deletion.Progress(orphans=entries), entries)
    for expected in ("Orphaned", "Retained"):
        notes = [note[:MAX_NOTE_BYTES] for _, reason, note in events if reason == expected]
        listed = [entry for note in notes for entry in note.partition(": ")[2].split(", ")]
        assert tuple(listed) == entries
