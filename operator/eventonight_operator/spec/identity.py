"""Keycloak: realm, roles and clients."""

from typing import Annotated, Literal

from msgspec import Meta, field

from eventonight_operator.spec.value_types import (
    Camel,
    DeletionPolicy,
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

# The services sign nobody in with a longer password, so Keycloak's own pages must not take one.
PASSWORD_POLICY = "length(12) and maxLength(255) and notUsername and notEmail"  # noqa: S105 - a rule
# The roles that Keycloak's client realm-management has.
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


class KeycloakConnection(Camel, frozen=True, kw_only=True, rename="camel"):
    """Where Keycloak is and who may administer it."""

    url: Annotated[Url, Meta(description="Address for calls inside the cluster.")]
    admin_secret_ref: Annotated[
        SecretRef, Meta(description="Secret with username and password of an administrator.")
    ]
    ca_secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with ca.crt: the authorities that vouch for it."),
        ]
        | None
    ) = None


class Tokens(Camel, frozen=True, kw_only=True, rename="camel"):
    """Lifetimes in seconds; refresh must outlive 300 s or clients sign out at once."""

    access_token_lifespan: Annotated[
        int, Meta(ge=60, le=86_400, description="Access tokens, long enough for a page reload.")
    ] = 3_600
    session_idle_timeout: Annotated[
        int, Meta(ge=600, le=2_592_000, description="Refresh tokens, renewed at each use.")
    ] = 28_800
    session_max_lifespan: Annotated[
        int, Meta(ge=600, le=31_536_000, description="A session at most.")
    ] = 864_000


class Mail(Camel, frozen=True, kw_only=True, rename="camel"):
    """Where Keycloak and the services that need mail send theirs through."""

    host: Annotated[Host, Meta(description="SMTP server.")]
    port: Annotated[PortNumber, Meta(description="SMTP port.")] = 25
    encryption: Annotated[
        Literal["None", "StartTLS", "TLS"],
        Meta(
            description="How it is spoken to: encrypted after a greeting, as usual at port 587 "
            "(StartTLS); from the first byte, as at port 465 (TLS); not at all (None). Its "
            "certificate must be of its name, and of a publicly known authority."
        ),
    ] = "None"
    secret_ref: (
        Annotated[
            SecretRef,
            Meta(description="Secret with username and password; without it nobody logs in."),
        ]
        | None
    ) = None
    sender: Annotated[EmailAddress, Meta(description="From address.")]
    sender_name: Annotated[Line, Meta(description="From name.")] = "EvenToNight"


class Realm(Camel, frozen=True, kw_only=True, rename="camel"):
    """The realm's own settings; people in it are never touched."""

    name: Annotated[Name, Meta(description="Realm; immutable.")] = "eventonight"
    registration_allowed: Annotated[
        bool,
        Meta(
            description="Whether Keycloak's own page registers people. Those get no profile, "
            "and cannot sign in to the product, which registers by itself."
        ),
    ] = False
    reset_password_allowed: Annotated[
        bool,
        Meta(
            description="Whether Keycloak's own page mails resets of passwords, as often as it is "
            "asked; users does in any case, a few an hour."
        ),
    ] = False
    verify_email: Annotated[
        bool, Meta(description="Whether sign-in waits for a verified address.")
    ] = False
    otp_required: Annotated[
        bool, Meta(description="Whether new people must set up one-time passwords.")
    ] = False
    brute_force_protected: Annotated[
        bool,
        Meta(
            description="Whether Keycloak itself locks an account for a while after repeated wrong "
            "passwords, for its owner too; users slows down whoever guesses in any case."
        ),
    ] = False
    password_policy: Annotated[
        Text,
        Meta(
            description="Keycloak's password policy. With the bundled Keycloak, the chart requires "
            "8 characters and adds a list of common passwords."
        ),
    ] = PASSWORD_POLICY
    tokens: Annotated[Tokens, Meta(description="Lifetimes.")] = Tokens()
    mail: Annotated[Mail, Meta(description="Outgoing mail.")] | None = None
    application_url: (
        Annotated[
            Url,
            Meta(
                description="Where people use the product: Keycloak's pages that a mail led to end "
                "with a link there; none where it is missing."
            ),
        ]
        | None
    ) = field(name="applicationURL", default=None)
    login_theme: (
        Annotated[
            Name,
            Meta(
                description="Look of Keycloak's pages: a theme that its servers have; where it is "
                "missing, whatever the realm has."
            ),
        ]
        | None
    ) = None
    account_theme: (
        Annotated[Name, Meta(description="As loginTheme, for the pages of one's own account.")]
        | None
    ) = None


class Client(Camel, frozen=True, kw_only=True, rename="camel"):
    """A confidential client with a service account."""

    client_id: Annotated[Name, Meta(description="Client id.")]
    secret_ref: Annotated[
        SecretRef, Meta(description="Secret with clientId and clientSecret; made if missing.")
    ]
    direct_access_grants: Annotated[
        bool, Meta(description="Whether it may exchange passwords for tokens.")
    ] = False
    service_account_roles: Annotated[
        list[Name], Meta(max_length=16, description="Realm roles of its service account.")
    ] = field(default_factory=list)
    realm_management_roles: Annotated[
        list[RealmManagementRole],
        Meta(max_length=16, description="Administration it may do in the realm."),
    ] = field(default_factory=list)
    redirect_uris: Annotated[
        list[RedirectUri], Meta(max_length=16, description="Where browsers may return to.")
    ] = field(name="redirectURIs", default_factory=list)
    backchannel_logout_url: (
        Annotated[
            Url,
            Meta(
                description="Where Keycloak tells of each session of this client that ends, as "
                "OpenID Connect Back-Channel Logout has it; nowhere where it is missing."
            ),
        ]
        | None
    ) = field(name="backchannelLogoutURL", default=None)


class Identity(Camel, frozen=True, kw_only=True, rename="camel"):
    """Keycloak's realm, roles and clients."""

    keycloak: Annotated[KeycloakConnection, Meta(description="The Keycloak server.")]
    deletion_policy: (
        Annotated[
            DeletionPolicy, Meta(description="Instead of the resource's own deletionPolicy, here.")
        ]
        | None
    ) = None
    realm: Annotated[Realm, Meta(description="The realm.")] = Realm()
    audience: Annotated[Name, Meta(description="Audience of every access token.")] = "eventonight"
    roles: Annotated[list[Name], Meta(max_length=32, description="Realm roles.")]
    clients: Annotated[list[Client], Meta(max_length=32, description="Clients.")]
