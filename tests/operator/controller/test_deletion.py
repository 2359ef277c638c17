"""Tests for the Kubernetes events emitted when a deletion finishes."""

from eventonight_operator.controller import deletion


def test_final_events_report_orphaned_and_retained_objects() -> None:
    events = deletion.final_events(
        deletion.Progress(orphans=("rabbitmq/vhost/a",)), ["keycloak/realm/b"]
    )
    assert [(kind, reason) for kind, reason, _ in events] == [
        ("Warning", "Orphaned"),
        ("Normal", "Retained"),
    ]
    assert deletion.final_events(deletion.Progress(), []) == []
