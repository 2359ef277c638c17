"""Lists the cluster's EvenToNight resources to detect ownership conflicts."""

from eventonight_operator.engine import declared
from eventonight_operator.engine.ownership import InstallationInfo, InstallationList
from eventonight_operator.kube.client import FORBIDDEN, Document, Kube, KubeError
from eventonight_operator.spec import ResourceError, decode, status

KIND = "EvenToNight"
# Kubernetes has no cluster ID. By convention, the UID of kube-system is used instead.
SYSTEM_NAMESPACE = "kube-system"


class KubeInstallationLister:
    """Lists EvenToNight resources through the Kubernetes API."""

    def __init__(self, kube: Kube) -> None:
        self._kube = kube
        self._cluster = ""

    async def list_installations(self) -> InstallationList:
        """List resources in all namespaces, or only in this one if RBAC forbids more."""
        documents, all_namespaces = await list_resources(self._kube)
        return InstallationList(tuple(map(_installation_info, documents)), all_namespaces)

    async def cluster(self) -> str:
        """Return the UID of kube-system as cluster ID, or an empty string if RBAC forbids it."""
        if not self._cluster:
            try:
                namespace = await self._kube.get("Namespace", SYSTEM_NAMESPACE)
            except KubeError as error:
                if error.status != FORBIDDEN:
                    raise
                namespace = None
            self._cluster = str(namespace["metadata"]["uid"]) if namespace else ""
        return self._cluster


async def list_resources(kube: Kube) -> tuple[list[Document], bool]:
    """Return the EvenToNight resources, and whether RBAC allowed listing all namespaces."""
    try:
        return await kube.items(KIND, all_namespaces=True), True
    except KubeError as error:
        if error.status != FORBIDDEN:
            raise
        return await kube.items(KIND), False


def _installation_info(document: Document) -> InstallationInfo:
    """Extract the ownership-related data from a resource, even if its spec is invalid."""
    metadata = document["metadata"]
    try:
        # Items in a Kubernetes list response may lack apiVersion and kind.
        resource = decode({"apiVersion": "eventonight.io/v1alpha1", "kind": KIND, **document})
        objects = declared.servers_by_object(resource)
    except ResourceError:
        objects = None
    return InstallationInfo(
        name=f"{metadata['namespace']}/{metadata['name']}",
        uid=metadata["uid"],
        created=metadata["creationTimestamp"],
        declared=objects,
        owned=frozenset(status.read(document).inventory),
    )
