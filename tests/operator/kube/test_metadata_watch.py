"""Tests for the metadata-only Secret watch against a real API server."""

import asyncio

import pytest

from cluster.apiserver import ApiServer
from eventonight_operator.kube.access import from_kubeconfig
from eventonight_operator.kube.client import Kube
from eventonight_operator.kube.metadata import Change, changes

pytestmark = pytest.mark.apiserver
PATH = "/api/v1/namespaces/default/secrets"
MERGE = {"Content-Type": "application/merge-patch+json"}
SECONDS = 10


async def test_secret_watch_reports_every_change_without_reading_data(api: ApiServer) -> None:
    received: list[Change] = []
    body = {"metadata": {"name": "watched"}, "stringData": {"password": "hunter2"}}
    api.http.post(PATH, json=body).raise_for_status()
    async with Kube(await from_kubeconfig(str(api.kubeconfig))) as kube, asyncio.timeout(SECONDS):
        async for change in changes(kube, "Secret"):
            received.append(change)
            if len(received) == 1:
                edit = {"stringData": {"password": "another"}}
                api.http.patch(f"{PATH}/watched", json=edit, headers=MERGE).raise_for_status()
            elif len(received) == 2:
                api.http.delete(f"{PATH}/watched").raise_for_status()
            else:
                break
        event = await anext(kube.watch_metadata("Secret", received[0].version))
    assert [(change.name, change.gone) for change in received] == [("watched", False)] * 2 + [
        ("watched", True)
    ]
    assert len({change.version for change in received}) == 3
    assert event["object"]["kind"] == "PartialObjectMetadata"
    assert "data" not in event["object"]
