"""The watch of Secrets in front of a real API server."""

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


async def test_watch_tells_of_every_change_and_never_reads_a_value(api: ApiServer) -> None:
    told: list[Change] = []
    body = {"metadata": {"name": "given"}, "stringData": {"password": "hunter2"}}
    api.http.post(PATH, json=body).raise_for_status()
    async with Kube(await from_kubeconfig(str(api.kubeconfig))) as kube, asyncio.timeout(SECONDS):
        async for change in changes(kube, "Secret"):
            told.append(change)
            if len(told) == 1:
                edit = {"stringData": {"password": "another"}}
                api.http.patch(f"{PATH}/given", json=edit, headers=MERGE).raise_for_status()
            elif len(told) == 2:
                api.http.delete(f"{PATH}/given").raise_for_status()
            else:
                break
        event = await anext(kube.watch_metadata("Secret", told[0].version))
    assert [(one.name, one.gone) for one in told] == [("given", False)] * 2 + [("given", True)]
    assert len({one.version for one in told}) == 3
    assert event["object"]["kind"] == "PartialObjectMetadata"
    assert "data" not in event["object"]
