"""Builds each service's environment variables from the resource spec and Secret references."""

import re
from collections.abc import Callable, Iterable, Mapping
from urllib.parse import quote

import msgspec

from eventonight_operator.engine import colors
from eventonight_operator.spec import (
    Branding,
    Cache,
    Geocoder,
    MapSource,
    Monitoring,
    ServiceSpec,
    Spec,
    Wallet,
)
from eventonight_operator.spec.identity import ADMIN_ROLE
from eventonight_operator.spec.payments import Fee, Payments, Payouts
from eventonight_operator.spec.value_types import SecretRef

# Directory in which CA certificates are mounted in service pods.
CA_DIRECTORY = "/var/run/eventonight/authorities"
_REFERENCE = re.compile(r"\$\(([A-Z_]+)\)")


class CaBundle(msgspec.Struct, frozen=True):
    """A CA bundle mounted in a pod.

    Args:
        dependency: The server that the bundle verifies, such as ``mongodb``.
        secret: Name of the Secret that holds the bundle.
    """

    dependency: str
    secret: str

    @classmethod
    def from_reference(cls, dependency: str, reference: SecretRef | None) -> "CaBundle | None":
        """Return a dependency's CA bundle, or ``None`` if no Secret is referenced."""
        return None if reference is None else cls(dependency, reference.name)

    @property
    def file_name(self) -> str:
        """File name of the CA bundle."""
        return f"{self.dependency}.crt"

    @property
    def path(self) -> str:
        """Absolute path of the CA bundle in the pod."""
        return f"{CA_DIRECTORY}/{self.file_name}"


class Variable(msgspec.Struct, frozen=True):
    """An environment variable with either a literal value or a reference to a Secret key.

    Args:
        name: Variable name.
        value: Literal value. May reference earlier variables as ``$(NAME)``.
        secret: Name of the Secret that provides the value.
        key: Key within that Secret.
        ca_bundle: CA bundle whose path appears in the value and must be mounted.
        optional: Whether a pod starts without the variable if the Secret lacks the key.
    """

    name: str
    value: str = ""
    secret: str = ""
    key: str = ""
    ca_bundle: CaBundle | None = None
    optional: bool = False


def variables_for(
    spec: Spec, name: str, *, address: Callable[[ServiceSpec], str], namespace: str = "default"
) -> list[Variable]:
    """Return the environment variables of a service.

    Args:
        spec: The resource spec.
        name: Name of the service.
        address: Returns the internal URL of a service.
        namespace: Namespace of the installation, used in MongoDB hosts and Prometheus queries.
    """
    service = next(service for service in spec.services if service.name == name)
    return [
        Variable("PORT", str(service.port)),
        *_public_host(spec),
        *_other_services(spec, name, address),
        *ca_file_variables("KEYCLOAK_CA_FILE", "keycloak", spec.identity.keycloak.ca_secret_ref),
        *(_cache(spec.cache) if spec.cache else ()),
        *_broker(spec, name),
        *_database(spec, name, namespace),
        *_client(spec, name),
        *_abuse_protection(spec),
        *(_branding(spec.branding) if spec.branding else ()),
        *(object_store_variables(spec) if "objectStore" in service.needs else ()),
        *(_mail(spec) if "mail" in service.needs else ()),
        *(_payments(spec) if "payments" in service.needs else ()),
        *(_seller_approval(spec) if "payments" in service.needs else ()),
        *(_guest_checkout(spec) if "payments" in service.needs else ()),
        *(_contact(spec) if name == "users" or "host" in service.needs else ()),
        *(_step_up(spec) if name == "users" else ()),
        *(_wallet(spec.wallet) if spec.wallet and "wallet" in service.needs else ()),
        *(_google_wallet(spec) if "wallet" in service.needs else ()),
        *(_map(spec.map) if spec.map and "host" in service.needs else ()),
        *(_geocoder(spec.geocoder) if spec.geocoder and "geocoder" in service.needs else ()),
        *(_monitoring(spec.monitoring, namespace) if "host" in service.needs else ()),
        *_tracing(spec.monitoring.otlp_url),
    ]


def with_prefix(variable: Variable, prefix: str) -> Variable:
    """Return a copy of a variable with the prefix added to its name and to its references."""
    value = _REFERENCE.sub(lambda match: f"$({prefix}{match[1]})", variable.value)
    return msgspec.structs.replace(variable, name=prefix + variable.name, value=value)


def ca_bundles_of(variables: Iterable[Variable]) -> list[CaBundle]:
    """Return the CA bundles that the environment variables refer to."""
    return list(dict.fromkeys(variable.ca_bundle for variable in variables if variable.ca_bundle))


def resolve(
    variables: Iterable[Variable], read: Callable[[str], Mapping[str, str]]
) -> dict[str, str]:
    """Resolve Secret and ``$(NAME)`` references to values. Substitutions are URL-encoded.

    Args:
        variables: Variables ordered so that each references only earlier ones.
        read: Returns the data of a Secret by name.
    """
    values: dict[str, str] = {}
    for variable in variables:
        values[variable.name] = (
            read(variable.secret)[variable.key]
            if variable.secret
            else _REFERENCE.sub(lambda match: quote(values[match[1]], safe=""), variable.value)
        )
    return values


def _public_host(spec: Spec) -> list[Variable]:
    """Return the environment variables for the public host and for token validation."""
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
    """Return a ``<NAME>_URL`` environment variable for each service, plus ``PEERS``.

    ``PEERS`` lists the other services that store user data, as ``name=url`` pairs.
    """
    urls = {service.name: address(service) for service in spec.services}
    # Services with a broker account receive user events and therefore store user data.
    peer_names = {user.service or user.name for user in spec.messaging.users} - {name}
    peers = ",".join(f"{other}={url}" for other, url in urls.items() if other in peer_names)
    return [
        Variable("PEERS", peers),
        *(
            Variable(f"{service.upper().replace('-', '_')}_URL", url)
            for service, url in urls.items()
        ),
    ]


def ca_file_variables(name: str, dependency: str, reference: SecretRef | None) -> list[Variable]:
    """Return the variable with the path of a dependency's CA bundle, if it has one."""
    ca_bundle = CaBundle.from_reference(dependency, reference)
    return [] if ca_bundle is None else [Variable(name, ca_bundle.path, ca_bundle=ca_bundle)]


def _cache(cache: Cache) -> list[Variable]:
    ca_variables = ca_file_variables("REDIS_CA_FILE", "redis", cache.ca_secret_ref)
    if cache.secret_ref is None:
        return [Variable("REDIS_URL", cache.url), *ca_variables]
    scheme, _, location = cache.url.partition("://")
    return [
        Variable("REDIS_USERNAME", secret=cache.secret_ref.name, key="username"),
        Variable("REDIS_PASSWORD", secret=cache.secret_ref.name, key="password"),
        Variable("REDIS_URL", f"{scheme}://$(REDIS_USERNAME):$(REDIS_PASSWORD)@{location}"),
        *ca_variables,
    ]


def _broker(spec: Spec, name: str) -> list[Variable]:
    messaging = spec.messaging
    user = next((user for user in messaging.users if (user.service or user.name) == name), None)
    if user is None:
        return []
    scheme, _, location = messaging.connection.url.partition("://")
    ca_bundle = CaBundle.from_reference("rabbitmq", messaging.connection.ca_secret_ref)
    options = f"?cafile={ca_bundle.path}" if ca_bundle and scheme == "amqps" else ""
    address = f"{location}/{quote(messaging.vhost, safe='')}{options}"
    return [
        Variable("AMQP_USERNAME", secret=user.secret_ref.name, key="username"),
        Variable("AMQP_PASSWORD", secret=user.secret_ref.name, key="password"),
        Variable(
            "AMQP_URL",
            f"{scheme}://$(AMQP_USERNAME):$(AMQP_PASSWORD)@{address}",
            ca_bundle=ca_bundle if options else None,
        ),
    ]


def _database(spec: Spec, name: str, namespace: str) -> list[Variable]:
    for replica_set in spec.mongodb.replica_sets:
        for database in replica_set.databases:
            if database.user == name:
                scheme = "mongodb+srv" if replica_set.srv_host else "mongodb"
                set_name = replica_set.required_set_name
                options = f"authSource={database.name}"
                options += f"&replicaSet={set_name}" if set_name else ""
                ca_bundle = CaBundle.from_reference("mongodb", replica_set.ca_secret_ref)
                options += "&tls=true" if replica_set.tls else ""
                options += f"&tlsCAFile={ca_bundle.path}" if ca_bundle else ""
                location = f"{','.join(replica_set.seeds(namespace))}/{database.name}?{options}"
                return [
                    Variable("MONGO_USERNAME", secret=database.secret_ref.name, key="username"),
                    Variable("MONGO_PASSWORD", secret=database.secret_ref.name, key="password"),
                    Variable(
                        "MONGO_URL",
                        f"{scheme}://$(MONGO_USERNAME):$(MONGO_PASSWORD)@{location}",
                        ca_bundle=ca_bundle,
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


def object_store_variables(spec: Spec) -> list[Variable]:
    """Return the variables for the bucket that stores images."""
    store = spec.object_store
    return [
        Variable("S3_ENDPOINT", store.endpoint),
        Variable("S3_BUCKET", store.bucket),
        *ca_file_variables("S3_CA_FILE", "s3", store.ca_secret_ref),
        Variable("S3_ACCESS_KEY", secret=store.secret_ref.name, key="accessKey"),
        Variable("S3_SECRET_KEY", secret=store.secret_ref.name, key="secretKey"),
    ]


def _mail(spec: Spec) -> list[Variable]:
    mail = spec.identity.realm.mail
    if mail is None:
        return []
    addresses = {
        "CAMPAIGN_SENDER": mail.campaigns.sender,
        "CAMPAIGN_BOUNCE_ADDRESS": mail.campaigns.bounce_address,
    }
    return [
        Variable("SMTP_HOST", mail.host),
        Variable("SMTP_PORT", str(mail.port)),
        Variable("SMTP_ENCRYPTION", mail.encryption),
        *(_mail_login(mail.secret_ref) if mail.secret_ref else ()),
        Variable("SMTP_CODE_CONNECTIONS", str(mail.connections.codes)),
        Variable("SMTP_TICKET_CONNECTIONS", str(mail.connections.tickets)),
        Variable("SMTP_BULK_CONNECTIONS", str(mail.connections.bulk)),
        Variable("SMTP_CAMPAIGN_CONNECTIONS", str(mail.connections.campaigns)),
        Variable("MAIL_SENDER", mail.sender),
        Variable("MAIL_SENDER_NAME", mail.display_name(spec.branding or Branding())),
        Variable("CAMPAIGN_EMAILS_PER_MINUTE", str(mail.campaigns.emails_per_minute)),
        *(Variable(name, address) for name, address in addresses.items() if address),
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
        Variable("EXPENSIVE_READ_PERCENT", str(limits.expensive_read_percent)),
    ]


def _branding(branding: Branding) -> list[Variable]:
    """Return the JSON that the services decode as `services.contracts.branding.Branding`."""
    settings = {
        "name": branding.name,
        "logo": branding.logo or "",
        "colors": colors.derive(branding.accent_color),
        "default_city": branding.default_city or "",
        "default_language": branding.fallback_language,
        "languages": branding.offered_languages,
    }
    return [Variable("BRANDING", msgspec.json.encode(settings).decode())]


def _seller_approval(spec: Spec) -> list[Variable]:
    is_required = spec.abuse_protection.require_seller_approval
    if is_required is None and ADMIN_ROLE not in spec.identity.roles:
        # Without the role, there is no administrator who could approve a seller.
        return []
    return [Variable("REQUIRE_SELLER_APPROVAL", "false" if is_required is False else "true")]


def _guest_checkout(spec: Spec) -> list[Variable]:
    # A guest buyer's confirmation code cannot be delivered without an SMTP server.
    return [Variable("SENDS_EMAIL", "false")] if spec.identity.realm.mail is None else []


def _step_up(spec: Spec) -> list[Variable]:
    is_required = (spec.payments.payouts or Payouts()).require_second_factor
    # Without an SMTP server, no one could get a code.
    sends_email = spec.identity.realm.mail is not None
    return [Variable("STEP_UP_EMAIL_CODES", "true")] if is_required and sends_email else []


def _contact(spec: Spec) -> list[Variable]:
    email = spec.legal.contact_email if spec.legal else None
    return [Variable("CONTACT_EMAIL", email)] if email else []


def _payments(spec: Spec) -> list[Variable]:
    payments = spec.payments
    variables = [Variable("PAYMENTS_PROVIDER", payments.provider)]
    if payments.provider == "none" or payments.secret_ref is None:
        return variables
    secret = payments.secret_ref.name
    defaults = _settlement_settings(Payments())
    return [
        *variables,
        *([Variable("PAYMENTS_URL", payments.url)] if payments.url else []),
        Variable("PAYMENTS_SECRET_KEY", secret=secret, key="secretKey"),
        Variable("PAYMENTS_WEBHOOK_SECRET", secret=secret, key="webhookSecret"),
        *(
            Variable(name, value)
            for name, value in _settlement_settings(payments).items()
            # Omitting defaults avoids a rollout of installations that do not use these settings.
            if value != defaults[name]
        ),
    ]


def _settlement_settings(payments: Payments) -> dict[str, str]:
    payouts = payments.payouts or Payouts()
    fee = payments.fee or Fee()
    fixed_fees = (f"{currency}={amount}" for currency, amount in sorted(fee.fixed.items()))
    return {
        "PAYOUT_MODE": payouts.mode,
        "PAYOUT_DELAY_DAYS": str(payouts.delay_days),
        "PAYOUT_OBJECTION_HOURS": str(payouts.objection_hours),
        "PAYOUT_REQUIRE_SECOND_FACTOR": str(payouts.require_second_factor).lower(),
        "PAYOUT_DEBT_LIMIT": str(payouts.debt_limit),
        "PLATFORM_FEE_PERCENT": fee.percent,
        "PLATFORM_FEE_FIXED": ",".join(fixed_fees),
        "SETTLEMENT_CURRENCIES": ",".join(payments.currencies or ()),
    }


def _wallet(wallet: Wallet) -> list[Variable]:
    secret = wallet.secret_ref.name
    return [
        Variable("WALLET_CERTIFICATE", secret=secret, key="tls.crt"),
        Variable("WALLET_KEY", secret=secret, key="tls.key"),
    ]


def _google_wallet(spec: Spec) -> list[Variable]:
    if (wallet := spec.google_wallet) is None:
        return []
    return [
        Variable("GOOGLE_WALLET_ISSUER_ID", wallet.issuer_id),
        Variable("GOOGLE_WALLET_KEY", secret=wallet.secret_ref.name, key="key.json"),
    ]


def _map(source: MapSource) -> list[Variable]:
    extra_origins = " ".join(source.extra_origins)
    return [
        Variable("MAP_STYLE", source.style),
        Variable("MAP_DARK_STYLE", source.dark_style or source.style),
        *([Variable("MAP_EXTRA_ORIGINS", extra_origins)] if extra_origins else []),
    ]


def _geocoder(geocoder: Geocoder) -> list[Variable]:
    return [Variable("GEOCODER_URL", geocoder.url), Variable("GEOCODER_API", geocoder.api)]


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
        Variable(
            "CONSOLES", " ".join(f"{console.name}={console.url}" for console in monitoring.consoles)
        ),
    ]
