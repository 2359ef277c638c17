"""The certificate that the API is served with: the leader makes it, all replicas serve with it.

It vouches for itself, and the APIService names it, so no authority is needed whose key would have
to be kept. When it is made anew, both are named before the new one is used.
"""

import base64
import datetime as dt
from collections.abc import Callable, Mapping

import msgspec
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from eventonight_operator.kube.client import NOT_FOUND, Kube, KubeError
from eventonight_operator.kube.secrets import decoded
from eventonight_operator.runtime import logs
from eventonight_operator.spec import external_metric_names

LIFE = dt.timedelta(days=365)
# Left when it is made anew.
RESERVE = dt.timedelta(days=60)
# Clocks may differ.
BEFORE = dt.timedelta(hours=1)

log = logs.get(__name__)


class Certificate(msgspec.Struct, frozen=True):
    """A certificate and its key, PEM."""

    certificate: str
    key: str


class ServingCertificate:
    """Keeps the certificate in a Secret that the operator's chart makes, empty.

    Args:
        kube: the API.
        leading: tells whether this replica may write.
    """

    def __init__(self, kube: Kube, leading: Callable[[], bool]) -> None:
        self._kube = kube
        self._leading = leading
        self._host = f"{external_metric_names.SERVICE}.{kube.namespace}.svc"

    async def get(self) -> Certificate | None:
        """Return the certificate, ``None`` while the leader has not made it.

        Raises:
            KubeError: the API server does not answer or refuses, or there is no Secret.
        """
        found = await self._kube.get("Secret", external_metric_names.CERTIFICATE)
        if found is None:
            raise KubeError(
                NOT_FOUND,
                f"secret {external_metric_names.CERTIFICATE} is missing: the chart makes it",
            )
        data = decoded(found)
        if self._leading():
            if ends(data.get("tls.crt", "")) < dt.datetime.now(dt.UTC) + RESERVE:
                data = await self._renew(data)
            await self._trust(data["ca.crt"])
        return Certificate(data["tls.crt"], data["tls.key"]) if data.get("tls.key") else None

    async def _renew(self, data: Mapping[str, str]) -> dict[str, str]:
        fresh = make(self._host)
        trusted = fresh.certificate + data.get("tls.crt", "")
        await self._trust(trusted)
        made = {"tls.crt": fresh.certificate, "tls.key": fresh.key, "ca.crt": trusted}
        await self._kube.merge("Secret", external_metric_names.CERTIFICATE, {"stringData": made})
        log.info("the serving certificate was made anew", host=self._host)
        return made

    async def _trust(self, authorities: str) -> None:
        """Have the API server trust these, if it is we whom it asks for metrics."""
        found = await self._kube.get("APIService", external_metric_names.API_SERVICE)
        if found is None or not external_metric_names.is_served_here(found, self._kube.namespace):
            return
        encoded = base64.b64encode(authorities.encode()).decode()
        if found["spec"].get("caBundle") != encoded:
            change = {"spec": {"caBundle": encoded}}
            await self._kube.merge("APIService", external_metric_names.API_SERVICE, change)


def ends(pem: str) -> dt.datetime:
    """Return when a certificate ends; what is none has ended."""
    try:
        return x509.load_pem_x509_certificate(pem.encode()).not_valid_after_utc
    except ValueError:
        return dt.datetime.min.replace(tzinfo=dt.UTC)


def make(host: str, life: dt.timedelta = LIFE) -> Certificate:
    """Return a certificate for a host, signed by itself."""
    key = ec.generate_private_key(ec.SECP256R1())
    now = dt.datetime.now(dt.UTC)
    # A common name has room for 64 characters; nobody reads it.
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, external_metric_names.SERVICE)])
    signed = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - BEFORE)
        .not_valid_after(now + life)
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(host)]), critical=False)
        .add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH]), critical=False)
        .sign(key, hashes.SHA256())
    )
    private = key.private_bytes(
        serialization.Encoding.PEM,
        serialization.PrivateFormat.PKCS8,
        serialization.NoEncryption(),
    )
    pem = signed.public_bytes(serialization.Encoding.PEM).decode()
    return Certificate(pem, private.decode())
