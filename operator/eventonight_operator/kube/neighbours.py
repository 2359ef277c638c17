"""The EvenToNights that exist, as the API server knows them."""

from eventonight_operator.engine import declared
from eventonight_operator.engine.ownership import Census, Neighbour
from eventonight_operator.kube.client import FORBIDDEN, Document, Kube, KubeError
from eventonight_operator.spec import ResourceError, decode, status

KIND = "EvenToNight"
# Its identity is the usual name of a cluster, which has none of its own.
FIRST_NAMESPACE = "kube-system"


class KubeNeighbours:
    """Asks the API server.

    Args:
        kube: the API.
    """

    def __init__(self, kube: Kube) -> None:
        self._kube = kube
        self._cluster = ""

    async def census(self) -> Census:
        """Return every resource of the cluster; without the right to see all, the namespace's."""
        try:
            found = await self._kube.items(KIND, everywhere=True)
            everywhere = True
        except KubeError as error:
            if error.status != FORBIDDEN:
                raise
            found = await self._kube.items(KIND)
            everywhere = False
        return Census(tuple(map(neighbour, found)), everywhere)

    async def cluster(self) -> str:
        """Return the cluster's identity, empty without the right to see it."""
        if not self._cluster:
            try:
                found = await self._kube.get("Namespace", FIRST_NAMESPACE)
            except KubeError as error:
                if error.status != FORBIDDEN:
                    raise
                found = None
            self._cluster = str(found["metadata"]["uid"]) if found else ""
        return self._cluster


def neighbour(document: Document) -> Neighbour:
    """Return a resource as its neighbours see it, be it readable or not."""
    metadata = document["metadata"]
    try:
        # Items of a list do not say what they are.
        resource = decode({"apiVersion": "eventonight.io/v1alpha1", "kind": KIND, **document})
        wanted = declared.of_resource(resource)
    except ResourceError:
        wanted = None
    return Neighbour(
        name=f"{metadata['namespace']}/{metadata['name']}",
        uid=metadata["uid"],
        created=metadata["creationTimestamp"],
        declared=wanted,
        held=declared.held(status.read(document).inventory),
    )
