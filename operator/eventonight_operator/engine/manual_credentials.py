"""The credentials that ``kubectl etn rotate`` does not replace, and their sections of the runbook.

The plugin prints this list, so the module uses only the standard library.
"""

from typing import NamedTuple

RUNBOOK = "docs/guides/leaked-credentials.md"
# The section for a Secret that the operator could rotate if it had created it.
OWN_SECRETS = "secrets-that-you-provide"


class ManualCredentials(NamedTuple):
    """Credentials that one procedure replaces.

    Args:
        description: What the plugin prints.
        section: Anchor of the procedure in `RUNBOOK`.
        sources: The keys of each Secret, by the chart value that names it or by its fixed name.
    """

    description: str
    section: str
    sources: dict[str, tuple[str, ...]]


LOGIN = ("username", "password")
KEY_PAIR = ("accessKey", "secretKey")
CERTIFICATE = ("tls.crt", "tls.key")
MANUAL_CREDENTIALS = (
    ManualCredentials("MongoDB keyfile", "mongodb-keyfile", {"secrets.mongodbKeyfile": ("key",)}),
    ManualCredentials("Erlang cookie", "erlang-cookie", {"secrets.rabbitmqCookie": ("cookie",)}),
    ManualCredentials("PostgreSQL password", "postgresql", {"secrets.keycloakDatabase": LOGIN}),
    ManualCredentials("object store keys", "object-store", {"secrets.s3": KEY_PAIR}),
    ManualCredentials("Valkey password", "valkey", {"secrets.redis": LOGIN}),
    ManualCredentials("Keycloak's token signing keys", "realm-keys", {}),
    ManualCredentials("keys of links, guest tokens, emailed codes, VAPID", "service-keys", {}),
    ManualCredentials("ticket signing keys", "ticket-signing-keys", {}),
    ManualCredentials(
        "Stripe keys, SMTP, wallets, TLS, tunnel token, pull secrets",
        "credentials-from-a-provider",
        {
            "secrets.payments": ("secretKey", "webhookSecret"),
            "secrets.mail": LOGIN,
            "secrets.wallet": CERTIFICATE,
            "secrets.googleWallet": ("key.json",),
            "tls.secretName": CERTIFICATE,
            "cloudflared.tokenSecret": ("token",),
            "imagePullSecrets": (".dockerconfigjson",),
            "image.pullSecrets": (".dockerconfigjson",),
        },
    ),
    ManualCredentials(
        "release signing key, alert webhook URLs",
        "credentials-in-the-values",
        {"alertmanager": ("alertmanager.yaml",)},
    ),
    ManualCredentials(
        "operator's token and certificate",
        "operator",
        {"eventonight-operator-serving": CERTIFICATE},
    ),
    ManualCredentials(
        "backup password and bucket key",
        "backup-repository",
        {
            "backup.repository.passwordSecret": ("password", "previousPassword"),
            "backup.repository.s3.secret": KEY_PAIR,
        },
    ),
)
