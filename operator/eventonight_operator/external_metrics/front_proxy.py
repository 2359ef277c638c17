"""Authenticates the Kubernetes API server, the only allowed client of the metrics API.

The API server authorizes the original caller and then presents its front-proxy client certificate.
A ConfigMap in ``kube-system`` publishes the CA and the allowed common names.
"""

import json
import ssl
from collections.abc import Mapping
from typing import Any

import msgspec
from aiohttp import web

from eventonight_operator.kube.access import Access
from eventonight_operator.kube.client import Kube

NAMESPACE = "kube-system"
CONFIG_MAP = "extension-apiserver-authentication"


class FrontProxy(msgspec.Struct, frozen=True):
    """Requirements for the API server's front-proxy client certificate.

    Args:
        ca_bundle: PEM certificates of the CAs that sign it.
        names: Allowed common names. If empty, any name is allowed.
    """

    ca_bundle: str
    names: frozenset[str] = frozenset()

    def admits(self, certificate: Mapping[str, Any]) -> bool:
        """Return whether a verified client certificate has an allowed common name."""
        parts = [pair for part in certificate.get("subject", ()) for pair in part]
        names = {value for key, value in parts if key == "commonName"}
        return not self.names or not names.isdisjoint(self.names)

    def is_caller(self, request: web.Request) -> bool:
        """Return whether the request's TLS client certificate identifies the API server."""
        connection = request.transport and request.transport.get_extra_info("ssl_object")
        certificate: Mapping[str, Any] = connection.getpeercert() if connection else {}
        return bool(certificate) and self.admits(certificate)

    def context(self) -> ssl.SSLContext:
        """Return a server TLS context that requires a client certificate from the proxy CA."""
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cadata=self.ca_bundle)
        context.verify_mode = ssl.CERT_REQUIRED
        # Python 3.13 requires X.509 extensions that some cluster CAs lack.
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        return context


async def find(access: Access) -> FrontProxy | None:
    """Read the cluster's front-proxy settings. Return ``None`` if aggregation is not set up.

    Raises:
        KubeError: The ConfigMap could not be read.
    """
    async with Kube(access._replace(namespace=NAMESPACE)) as kube:
        config_map = await kube.get("ConfigMap", CONFIG_MAP)
    data = (config_map or {}).get("data") or {}
    ca_bundle = data.get("requestheader-client-ca-file", "")
    names = frozenset(json.loads(data.get("requestheader-allowed-names") or "[]"))
    return FrontProxy(ca_bundle, names) if ca_bundle else None
