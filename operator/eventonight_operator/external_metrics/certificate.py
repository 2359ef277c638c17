"""The TLS certificate of the external metrics API, created by the leader for all replicas.

The certificate is self-signed and listed in the APIService's ``caBundle``, so there is no CA key to
protect. On renewal, the bundle lists both certificates before the new one is served.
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

VALIDITY = dt.timedelta(days=365)
# Renew the certificate when less than this much validity remains.
RENEW_BEFORE = dt.timedelta(days=60)
# Backdate the certificate to tolerate clock skew.
CLOCK_SKEW = dt.timedelta(hours=1)

log = logs.get(__name__)


class Certificate(msgspec.Struct, frozen=True):
    """A PEM-encoded certificate and its private key."""

    certificate: str
    key: str


class ServingCertificate:
    """Stores and renews the serving certificate in a Secret that the Helm chart creates empty.

    Args:
        kube: Kubernetes API client.
        leading: Returns whether this replica is the leader and may write.
    """

    def __init__(self, kube: Kube, leading: Callable[[], bool]) -> None:
        self._kube = kube
        self._leading = leading
        self._host = f"{external_metric_names.SERVICE}.{kube.namespace}.svc"

    async def get(self) -> Certificate | None:
        """Return the metrics API's TLS certificate, or ``None`` if it does not exist yet.

        On the leader, this also creates or renews the certificate and updates the APIService's
        ``caBundle``.

        Raises:
            KubeError: An API request failed or the Secret does not exist.
            LeadershipLostError: Leadership was lost before a write.
        """
        secret = await self._kube.get("Secret", external_metric_names.CERTIFICATE)
        if secret is None:
            raise KubeError(
                NOT_FOUND,
                f"secret {external_metric_names.CERTIFICATE} is missing: reinstall the operator "
                "chart",
            )
        data = decoded(secret)
        if self._leading():
            if expires_at(data.get("tls.crt", "")) < dt.datetime.now(dt.UTC) + RENEW_BEFORE:
                data = await self._renew(data)
            await self._trust(data["ca.crt"])
        return Certificate(data["tls.crt"], data["tls.key"]) if data.get("tls.key") else None

    async def _renew(self, data: Mapping[str, str]) -> dict[str, str]:
        fresh = generate(self._host)
        trusted = fresh.certificate + data.get("tls.crt", "")
        await self._trust(trusted)
        renewed = {"tls.crt": fresh.certificate, "tls.key": fresh.key, "ca.crt": trusted}
        await self._kube.merge("Secret", external_metric_names.CERTIFICATE, {"stringData": renewed})
        log.info("serving certificate renewed", host=self._host)
        return renewed

    async def _trust(self, ca_bundle: str) -> None:
        """Set the APIService's ``caBundle``, if the APIService points to this operator."""
        api_service = await self._kube.get("APIService", external_metric_names.API_SERVICE)
        if api_service is None or not external_metric_names.is_served_here(
            api_service, self._kube.namespace
        ):
            return
        encoded = base64.b64encode(ca_bundle.encode()).decode()
        if api_service["spec"].get("caBundle") != encoded:
            change = {"spec": {"caBundle": encoded}}
            await self._kube.merge("APIService", external_metric_names.API_SERVICE, change)


def expires_at(pem: str) -> dt.datetime:
    """Return a certificate's expiry time. Invalid PEM is treated as already expired."""
    try:
        return x509.load_pem_x509_certificate(pem.encode()).not_valid_after_utc
    except ValueError:
        return dt.datetime.min.replace(tzinfo=dt.UTC)


def generate(host: str, life: dt.timedelta = VALIDITY) -> Certificate:
    """Generate a self-signed certificate for a host."""
    key = ec.generate_private_key(ec.SECP256R1())
    now = dt.datetime.now(dt.UTC)
    # The common name is limited to 64 characters. Clients check the host in the SAN instead.
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, external_metric_names.SERVICE)])
    signed = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - CLOCK_SKEW)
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
