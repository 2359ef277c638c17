"""What each service is told: addresses from the resource, credentials by name of their Secrets."""

import re
from collections.abc import Callable, Iterable, Mapping
from urllib.parse import quote

import msgspec

from eventonight_operator.spec import Cache, MapSource, Monitoring, ServiceSpec, Spec, Wallet
from eventonight_operator.spec.value_types import SecretRef

# Where pods find the authorities that vouch for servers.
AUTHORITIES = "/var/run/eventonight/authorities"
_REFERENCE = re.compile(r"\$\(([A-Z_]+)\)")


class Authority(msgspec.Struct, frozen=True):
    """The certificate authorities of one part, as a pod has them.

    Args:
        part: whose server they vouch for.
        secret: name of their Secret.
    """

    part: str
    secret: str

    @classmethod
    def of(cls, part: str, reference: SecretRef | None) -> "Authority | None":
        """Return a part's authorities, ``None`` where it names none."""
        return None if reference is None else cls(part, reference.name)

    @property
    def file_name(self) -> str:
        """What their file is called."""
        return f"{self.part}.crt"

    @property
    def path(self) -> str:
        """Where their file is."""
        return f"{AUTHORITIES}/{self.file_name}"


class Variable(msgspec.Struct, frozen=True):
    """One environment variable: a value, or a key of a Secret.

    Args:
        name: the variable.
        value: may use earlier ones as ``$(NAME)``.
        secret: name of the Secret, instead of a value.
        key: key in it.
        authority: whose file the value names.
    """

    name: str
    value: str = ""
    secret: str = ""
    key: str = ""
    authority: Authority | None = None


def variables_for(
    spec: Spec, name: str, *, address: Callable[[ServiceSpec], str], namespace: str = "default"
) -> list[Variable]:
    """Return the environment of a service.

    Args:
        spec: the resource.
        name: the service.
        address: where the other services find one.
        namespace: where the databases' pods are, and how Prometheus tells installations apart.
    """
    service = next(one for one in spec.services if one.name == name)
    return [
        Variable("PORT", str(service.port)),
        *_public_host(spec),
        *_other_services(spec, name, address),
        *_ca_file("KEYCLOAK_CA_FILE", "keycloak", spec.identity.keycloak.ca_secret_ref),
        *(_cache(spec.cache) if spec.cache else ()),
        *_broker(spec, name),
        *_database(spec, name, namespace),
        *_client(spec, name),
        *_abuse_protection(spec),
        *(_object_store(spec) if "objectStore" in service.needs else ()),
        *(_mail(spec) if "mail" in service.needs else ()),
        *(_payments(spec) if "payments" in service.needs else ()),
        *(_wallet(spec.wallet) if spec.wallet and "wallet" in service.needs else ()),
        *(_map(spec.map) if spec.map and "host" in service.needs else ()),
        *(_monitoring(spec.monitoring, namespace) if "host" in service.needs else ()),
        *_tracing(spec.monitoring.otlp_url),
    ]


def authorities_of(variables: Iterable[Variable]) -> list[Authority]:
    """Return the authorities whose files an environment names."""
    return [one.authority for one in variables if one.authority is not None]


def resolve(
    variables: Iterable[Variable], read: Callable[[str], Mapping[str, str]]
) -> dict[str, str]:
    """Return the variables' values for a process; what goes into an address is quoted for one.

    Args:
        variables: in the order they use each other.
        read: returns a Secret's keys and values.
    """
    values: dict[str, str] = {}
    for one in variables:
        values[one.name] = (
            read(one.secret)[one.key]
            if one.secret
            else _REFERENCE.sub(lambda found: quote(values[found[1]], safe=""), one.value)
        )
    return values


def _public_host(spec: Spec) -> list[Variable]:
    """Return where people reach the product, and whose tokens they bring."""
    identity = spec.identity
    gateway = spec.gateway
    realm = identity.realm.name
    return [
        Variable("HOST", gateway.host),
        Variable("PUBLIC_SCHEME", gateway.scheme),
        Variable("TRUSTED_HOPS", str(gateway.trusted_hops)),
        Variable("KEYCLOAK_URL", identity.keycloak.url),
        Variable("KEYCLOAK_REALM", realm),
        Variable("TOKEN_ISSUER", f"{gateway.scheme}://auth.{gateway.host}/realms/{realm}"),
        Variable("TOKEN_AUDIENCE", identity.audience),
    ]


def _other_services(spec: Spec, name: str, address: Callable[[ServiceSpec], str]) -> list[Variable]:
    """Return the address of every service, and which of the others keep something of people."""
    urls = {one.name: address(one) for one in spec.services}
    # Who hears of people keeps something of them.
    keepers = {one.service or one.name for one in spec.messaging.users} - {name}
    peers = ",".join(f"{other}={url}" for other, url in urls.items() if other in keepers)
    return [
        Variable("PEERS", peers),
        *(Variable(f"{one.upper().replace('-', '_')}_URL", url) for one, url in urls.items()),
    ]


def _ca_file(name: str, part: str, reference: SecretRef | None) -> list[Variable]:
    authority = Authority.of(part, reference)
    return [] if authority is None else [Variable(name, authority.path, authority=authority)]


def _cache(cache: Cache) -> list[Variable]:
    authorities = _ca_file("REDIS_CA_FILE", "redis", cache.ca_secret_ref)
    if cache.secret_ref is None:
        return [Variable("REDIS_URL", cache.url), *authorities]
    scheme, _, place = cache.url.partition("://")
    return [
        Variable("REDIS_USERNAME", secret=cache.secret_ref.name, key="username"),
        Variable("REDIS_PASSWORD", secret=cache.secret_ref.name, key="password"),
        Variable("REDIS_URL", f"{scheme}://$(REDIS_USERNAME):$(REDIS_PASSWORD)@{place}"),
        *authorities,
    ]


def _broker(spec: Spec, name: str) -> list[Variable]:
    messaging = spec.messaging
    user = next((one for one in messaging.users if (one.service or one.name) == name), None)
    if user is None:
        return []
    scheme, _, place = messaging.connection.url.partition("://")
    authority = Authority.of("rabbitmq", messaging.connection.ca_secret_ref)
    options = f"?cafile={authority.path}" if authority and scheme == "amqps" else ""
    address = f"{place}/{quote(messaging.vhost, safe='')}{options}"
    return [
        Variable("AMQP_USERNAME", secret=user.secret_ref.name, key="username"),
        Variable("AMQP_PASSWORD", secret=user.secret_ref.name, key="password"),
        Variable(
            "AMQP_URL",
            f"{scheme}://$(AMQP_USERNAME):$(AMQP_PASSWORD)@{address}",
            authority=authority if options else None,
        ),
    ]


def _database(spec: Spec, name: str, namespace: str) -> list[Variable]:
    for replica_set in spec.mongodb.replica_sets:
        for database in replica_set.databases:
            if database.user == name:
                options = f"authSource={database.name}&replicaSet={replica_set.name}"
                authority = Authority.of("mongodb", replica_set.ca_secret_ref)
                options += "&tls=true" if replica_set.tls else ""
                options += f"&tlsCAFile={authority.path}" if authority else ""
                place = f"{','.join(replica_set.seeds(namespace))}/{database.name}?{options}"
                return [
                    Variable("MONGO_USERNAME", secret=database.secret_ref.name, key="username"),
                    Variable("MONGO_PASSWORD", secret=database.secret_ref.name, key="password"),
                    Variable(
                        "MONGO_URL",
                        f"mongodb://$(MONGO_USERNAME):$(MONGO_PASSWORD)@{place}",
                        authority=authority,
                    ),
                ]
    return []


def _client(spec: Spec, name: str) -> list[Variable]:
    for client in spec.identity.clients:
        if client.client_id == f"{name}-service":
            secret = client.secret_ref.name
            return [
                Variable("CLIENT_ID", secret=secret, key="clientId"),
                Variable("CLIENT_SECRET", secret=secret, key="clientSecret"),
            ]
    return []


def _object_store(spec: Spec) -> list[Variable]:
    store = spec.object_store
    return [
        Variable("S3_ENDPOINT", store.endpoint),
        Variable("S3_BUCKET", store.bucket),
        *_ca_file("S3_CA_FILE", "s3", store.ca_secret_ref),
        Variable("S3_ACCESS_KEY", secret=store.secret_ref.name, key="accessKey"),
        Variable("S3_SECRET_KEY", secret=store.secret_ref.name, key="secretKey"),
    ]


def _mail(spec: Spec) -> list[Variable]:
    mail = spec.identity.realm.mail
    if mail is None:
        return []
    return [
        Variable("SMTP_HOST", mail.host),
        Variable("SMTP_PORT", str(mail.port)),
        Variable("SMTP_ENCRYPTION", mail.encryption),
        *(_mail_login(mail.secret_ref) if mail.secret_ref else ()),
        Variable("MAIL_SENDER", mail.sender),
        Variable("MAIL_SENDER_NAME", mail.sender_name),
    ]


def _mail_login(reference: SecretRef) -> list[Variable]:
    return [
        Variable("SMTP_USERNAME", secret=reference.name, key="username"),
        Variable("SMTP_PASSWORD", secret=reference.name, key="password"),
    ]


def _abuse_protection(spec: Spec) -> list[Variable]:
    limits = spec.abuse_protection
    return [
        Variable("REQUIRE_VERIFIED_EMAIL", str(limits.require_verified_email).lower()),
        Variable("MESSAGES_PER_10_SECONDS", str(limits.messages_per_10_seconds)),
        Variable("CONVERSATIONS_PER_HOUR", str(limits.conversations_per_hour)),
        Variable("UNANSWERED_MESSAGES_PER_DAY", str(limits.unanswered_messages_per_day)),
    ]


def _payments(spec: Spec) -> list[Variable]:
    payments = spec.payments
    found = [Variable("PAYMENTS_PROVIDER", payments.provider)]
    if payments.provider == "none" or payments.secret_ref is None:
        return found
    secret = payments.secret_ref.name
    return [
        *found,
        *([Variable("PAYMENTS_URL", payments.url)] if payments.url else []),
        Variable("PAYMENTS_SECRET_KEY", secret=secret, key="secretKey"),
        Variable("PAYMENTS_WEBHOOK_SECRET", secret=secret, key="webhookSecret"),
    ]


def _wallet(wallet: Wallet) -> list[Variable]:
    secret = wallet.secret_ref.name
    return [
        Variable("WALLET_CERTIFICATE", secret=secret, key="tls.crt"),
        Variable("WALLET_KEY", secret=secret, key="tls.key"),
    ]


def _map(source: MapSource) -> list[Variable]:
    return [
        Variable("MAP_TILES", source.tiles),
        Variable("MAP_ATTRIBUTION", source.attribution),
    ]


def _tracing(url: str | None) -> list[Variable]:
    return [Variable("OTEL_EXPORTER_OTLP_ENDPOINT", url)] if url else []


def _monitoring(monitoring: Monitoring, namespace: str) -> list[Variable]:
    probe = [Variable("PROBE_URL", monitoring.probe_url)] if monitoring.probe_url else []
    if monitoring.prometheus_url is None:
        return probe
    return [
        *probe,
        Variable("PROMETHEUS_URL", monitoring.prometheus_url),
        Variable("PROMETHEUS_NAMESPACE", namespace),
        Variable("CONSOLES", " ".join(f"{one.name}={one.url}" for one in monitoring.consoles)),
    ]
