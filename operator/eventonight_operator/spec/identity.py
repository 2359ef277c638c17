"""Types of ``spec.identity``: the Keycloak realm, roles and clients."""

from typing import Annotated, Literal

from msgspec import Meta, field

from eventonight_operator.spec.branding import DEFAULT_NAME, Branding
from eventonight_operator.spec.value_types import (
    Camel,
    DeletionPolicy,
    DnsName,
    EmailAddress,
    Host,
    Line,
    Name,
    PortNumber,
    RedirectUri,
    SecretRef,
    Text,
    Url,
)

ADMIN_ROLE = "admin"
SUPPORT_ROLE = "support"
MAX_ADMINISTRATORS = 32
MAX_SESSION_SECONDS = 31_536_000
# The login API rejects passwords over 255 characters, so Keycloak must not accept them either.
PASSWORD_POLICY = "length(12) and maxLength(255) and notUsername and notEmail"  # noqa: S105 - a rule
# The built-in roles of Keycloak's realm-management client.
RealmManagementRole = Literal[
    "create-client",
    "impersonation",
    "manage-authorization",
    "manage-clients",
    "manage-events",
    "manage-identity-providers",
    "manage-realm",
    "manage-users",
    "query-clients",
    "query-groups",
    "query-realms",
    "query-users",
    "realm-admin",
    "view-authorization",
    "view-clients",
    "view-events",
    "view-identity-providers",
    "view-realm",
    "view-users",
]


class KeycloakDatabase(Camel, frozen=True, kw_only=True, rename="camel"):
    """Connection to Keycloak's PostgreSQL database."""

    host: Annotated[Host, Meta(description="Host name of the PostgreSQL primary.")]
    port: Annotated[PortNumber, Meta(description="PostgreSQL port.")] = 5_432
    name: Annotated[Name, Meta(description="Name of the database.")]
    secret_ref: Annotated[
        SecretRef, Meta(description="Secret with username and password of the database owner.")
    ]
    tls: Annotated[bool, Meta(description="Require TLS and verify the server certificate.")] = False
    ca_secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with the CA bundle (ca.crt) that verifies PostgreSQL."),
        ]
        | None
    ) = None


class KeycloakConnection(Camel, frozen=True, kw_only=True, rename="camel"):
    """Keycloak URL and administrator credentials."""

    url: Annotated[Url, Meta(description="URL at which pods in the cluster reach Keycloak.")]
    admin_secret_ref: Annotated[
        SecretRef, Meta(description="Secret with username and password of an administrator.")
    ]
    ca_secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with the CA bundle (ca.crt) that verifies Keycloak."),
        ]
        | None
    ) = None
    database: (
        Annotated[
            KeycloakDatabase,
            Meta(description="Keycloak's database. If unset, backups contain no accounts."),
        ]
        | None
    ) = None
    deployment: (
        Annotated[
            DnsName, Meta(description="Keycloak's Deployment, which is stopped during a restore.")
        ]
        | None
    ) = None


class Tokens(Camel, frozen=True, kw_only=True, rename="camel"):
    """Token lifetimes in seconds. Clients sign out if a refresh token lasts 300 s or less."""

    access_token_lifespan: Annotated[
        int, Meta(ge=60, le=86_400, description="Lifetime of access tokens in seconds.")
    ] = 3_600
    session_idle_timeout: Annotated[
        int,
        Meta(
            ge=600,
            le=2_592_000,
            description="Seconds without a token refresh until a session expires.",
        ),
    ] = 28_800
    session_max_lifespan: Annotated[
        int,
        Meta(
            ge=600, le=MAX_SESSION_SECONDS, description="Maximum lifetime of a session in seconds."
        ),
    ] = 864_000


class MailConnections(Camel, frozen=True, kw_only=True, rename="camel"):
    """The most SMTP connections that each pod opens, which is also its concurrency."""

    codes: Annotated[
        int, Meta(ge=1, le=64, description="Connections for confirmation codes and notices.")
    ] = 8
    tickets: Annotated[
        int, Meta(ge=1, le=64, description="Connections for tickets and other emails about orders.")
    ] = 8
    bulk: Annotated[
        int,
        Meta(
            ge=1,
            le=64,
            description="Connections for digests, refunds and emails to all buyers of an event.",
        ),
    ] = 4
    campaigns: Annotated[
        int, Meta(ge=1, le=64, description="Connections for organizers' campaigns.")
    ] = 2


class MailCampaigns(Camel, frozen=True, kw_only=True, rename="camel"):
    """How organizers' campaigns are sent."""

    emails_per_minute: Annotated[
        int,
        Meta(ge=1, le=60_000, description="Maximum rate of all organizers and pods together."),
    ] = 600
    sender: (
        Annotated[
            EmailAddress,
            Meta(description="Sender email address of campaigns. Defaults to the general sender."),
        ]
        | None
    ) = None
    bounce_address: (
        Annotated[
            str,
            Meta(
                pattern="^[A-Za-z0-9._-]{1,30}@[A-Za-z0-9.-]+$",
                max_length=320,
                description="Address that receives bounces. Each email's envelope sender is this "
                "address with a tag, as in bounces+tag@example.org. By default, the envelope "
                "sender is the sender of campaigns, without a tag.",
            ),
        ]
        | None
    ) = None


class Mail(Camel, frozen=True, kw_only=True, rename="camel"):
    """SMTP server used by Keycloak and by the services that send email."""

    host: Annotated[Host, Meta(description="Host name of the SMTP server.")]
    port: Annotated[PortNumber, Meta(description="SMTP port.")] = 25
    encryption: Annotated[
        Literal["None", "StartTLS", "TLS"],
        Meta(
            description="SMTP encryption: StartTLS (usually port 587), implicit TLS (usually "
            "port 465) or None. The server certificate must match the host and be issued by a "
            "public CA."
        ),
    ] = "None"
    secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with the SMTP username and password, if required."),
        ]
        | None
    ) = None
    sender: Annotated[EmailAddress, Meta(description="Sender email address.")]
    sender_name: Annotated[
        Line, Meta(description="Sender display name. The default stands for branding.name.")
    ] = DEFAULT_NAME
    connections: Annotated[
        MailConnections,
        Meta(description="Maximum SMTP connections of each notifications pod, by kind of email."),
    ] = MailConnections()
    campaigns: Annotated[
        MailCampaigns, Meta(description="Rate and addresses of organizers' campaigns.")
    ] = MailCampaigns()

    def display_name(self, branding: Branding) -> str:
        """Return the name that recipients see as the sender."""
        # The API server has stored the default in existing resources, so it cannot be unset.
        return branding.name if self.sender_name == DEFAULT_NAME else self.sender_name


class Realm(Camel, frozen=True, kw_only=True, rename="camel"):
    """Keycloak realm settings. The operator changes only the staff roles of end users."""

    name: Annotated[Name, Meta(description="Name of the realm. Immutable.")] = "eventonight"
    registration_allowed: Annotated[
        bool,
        Meta(
            description="Enable Keycloak's own registration page. Users who register there get "
            "no profile and cannot sign in to the application, which has its own registration."
        ),
    ] = False
    reset_password_allowed: Annotated[
        bool,
        Meta(
            description="Enable Keycloak's own password reset page, which the bundled gateway does "
            "not expose. The users service always offers a rate-limited password reset."
        ),
    ] = False
    verify_email: Annotated[
        bool, Meta(description="Require a verified email address to sign in.")
    ] = False
    otp_required: Annotated[
        bool, Meta(description="Require new users to set up one-time passwords.")
    ] = False
    brute_force_protected: Annotated[
        bool,
        Meta(
            description="Let Keycloak temporarily lock an account after repeated failed logins, "
            "which also locks out its owner. The users service always throttles failed logins."
        ),
    ] = False
    password_policy: Annotated[
        Text,
        Meta(
            description="Keycloak's password policy. With the bundled Keycloak, the chart requires "
            "8 characters and adds a list of common passwords."
        ),
    ] = PASSWORD_POLICY
    tokens: Annotated[Tokens, Meta(description="Token and session lifetimes.")] = Tokens()
    mail: Annotated[Mail, Meta(description="SMTP server for outgoing email.")] | None = None
    application_url: (
        Annotated[
            Url,
            Meta(
                description="Public URL of the web app. If set, Keycloak's pages link back to it."
            ),
        ]
        | None
    ) = field(name="applicationURL", default=None)
    login_theme: (
        Annotated[
            Name,
            Meta(
                description="Theme of the login pages, which must be installed in Keycloak. "
                "Removing a theme field resets that theme, unless the realm was adopted. A theme "
                "that the spec never named is not changed."
            ),
        ]
        | None
    ) = None
    email_theme: (
        Annotated[
            Name,
            Meta(description="Theme of Keycloak's emails, which must be installed in Keycloak."),
        ]
        | None
    ) = None
    account_theme: Annotated[Name, Meta(description="Theme of the account console.")] | None = None


class Client(Camel, frozen=True, kw_only=True, rename="camel"):
    """A confidential Keycloak client with a service account."""

    client_id: Annotated[Name, Meta(description="OAuth client ID.")]
    secret_ref: Annotated[
        SecretRef, Meta(description="Secret with clientId and clientSecret. Generated if missing.")
    ]
    direct_access_grants: Annotated[
        bool, Meta(description="Allow the client to use the OAuth password grant.")
    ] = False
    service_account_roles: Annotated[
        list[Name], Meta(max_length=16, description="Realm roles of the client's service account.")
    ] = field(default_factory=list)
    realm_management_roles: Annotated[
        list[RealmManagementRole],
        Meta(max_length=16, description="realm-management roles of the client's service account."),
    ] = field(default_factory=list)
    redirect_uris: Annotated[
        list[RedirectUri],
        Meta(
            max_length=16,
            description="Allowed OAuth redirect URIs. A path is relative to realm.applicationURL.",
        ),
    ] = field(name="redirectURIs", default_factory=list)
    backchannel_logout_url: (
        Annotated[
            Url,
            Meta(
                description="OpenID Connect Back-Channel Logout URL that Keycloak calls when a "
                "session of this client ends."
            ),
        ]
        | None
    ) = field(name="backchannelLogoutURL", default=None)


class Identity(Camel, frozen=True, kw_only=True, rename="camel"):
    """Keycloak's realm, roles and clients."""

    keycloak: Annotated[KeycloakConnection, Meta(description="Connection to Keycloak.")]
    deletion_policy: (
        Annotated[DeletionPolicy, Meta(description="Overrides spec.deletionPolicy for Keycloak.")]
        | None
    ) = None
    realm: Annotated[Realm, Meta(description="Settings of the Keycloak realm.")] = Realm()
    audience: Annotated[Name, Meta(description="Audience of every access token.")] = "eventonight"
    roles: Annotated[list[Name], Meta(max_length=32, description="Realm roles to create.")]
    clients: Annotated[list[Client], Meta(max_length=32, description="Keycloak clients to create.")]
    administrators: (
        Annotated[
            list[EmailAddress],
            Meta(
                max_length=MAX_ADMINISTRATORS,
                description="Email addresses of the platform's administrators. An account gets the "
                "admin role while its address is verified and it has a second factor.",
            ),
        ]
        | None
    ) = None
    support_agents: (
        Annotated[
            list[EmailAddress],
            Meta(
                max_length=MAX_ADMINISTRATORS,
                description="Email addresses of the support staff, who look up users and orders "
                "and help locked-out users. The support role is granted like the admin role.",
            ),
        ]
        | None
    ) = None
