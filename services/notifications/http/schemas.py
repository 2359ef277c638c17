"""Notifications on the wire, nested twice as existing clients read them."""

from typing import Annotated, Any, cast

import msgspec
from msgspec import Meta
from msgspec.structs import asdict

from services.contracts import texts
from services.kit.http.schemas import Confirmation, Input, View, about
from services.kit.runtime.clock import instant_text
from services.notifications.application.notifications import Listed, Newer
from services.notifications.domain import (
    ListedKind,
    Notification,
    OlderKind,
    Preferences,
    PushedKind,
    QuietHours,
    Subscription,
)
from services.notifications.realtime.pushes import Number

MAX_URL = 2_048
MAX_LANGUAGE = 20


class NotificationView(View, frozen=True, kw_only=True):
    """What a user is told; `metadata` depends on `type`, and names whom and what it is about."""

    id: str
    user_id: str
    type: OlderKind
    metadata: dict[str, Any]
    read: bool
    created_at: str
    updated_at: str


class NotificationPage(View, frozen=True, kw_only=True):
    """A part of the list, newest first, and how long the whole is."""

    notifications: list[NotificationView]
    total: int
    limit: int
    offset: int
    has_more: bool


class NotificationList(View, frozen=True):
    """The list of a user."""

    notifications: NotificationPage


class NewerView(View, frozen=True, kw_only=True):
    """What a user is told; `number` says where it is among all that they were told.

    Where a list is grouped, `others` says how many more say the same, of other people.
    """

    id: str
    number: int
    others: int = 0
    type: ListedKind
    metadata: dict[str, Any]
    read: bool
    created_at: str


class NewerPage(View, frozen=True, kw_only=True):
    """A part of the list, newest first, and how many of the whole are not read.

    `before` is the parameter with which the next part is had.
    """

    items: list[NewerView]
    has_more: bool
    before: int
    unread_count: int


class Position(Input, frozen=True, forbid_unknown_fields=True):
    """Up to where a user has read."""

    up_to: Annotated[Number, about("The number of the newest one that was read.", 42)]


class PreferencesInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """What a user wants to be told, and how; what is left out stays as it is."""

    muted: Annotated[
        set[ListedKind] | msgspec.UnsetType, about("Of these kinds nothing comes.", ["follow"])
    ] = msgspec.UNSET
    mailed: Annotated[
        set[ListedKind] | msgspec.UnsetType,
        about("These kinds come by e-mail, too, unless they are read before.", ["reminder"]),
    ] = msgspec.UNSET
    pushed: Annotated[
        set[PushedKind] | msgspec.UnsetType,
        about("These kinds are pushed to devices while none is connected.", ["message"]),
    ] = msgspec.UNSET
    daily: Annotated[
        bool | msgspec.UnsetType,
        about(
            "Whether mails wait for six in the evening; not changes, cancellations and reminders.",
            example=False,
        ),
    ] = msgspec.UNSET
    quiet_hours: Annotated[
        QuietHours | msgspec.UnsetType | None,
        about(
            "From which hour until which one no mail is sent; null, or the same hour twice: none.",
            {"begin": 23, "end": 8},
        ),
    ] = msgspec.UNSET
    time_zone: Annotated[
        str | msgspec.UnsetType, about("Whose hours are meant, an IANA name.", "Europe/Rome")
    ] = msgspec.UNSET


class PreferencesView(View, frozen=True, kw_only=True):
    """What a user wants to be told, and how."""

    muted: list[ListedKind]
    mailed: list[ListedKind]
    pushed: list[PushedKind]
    daily: bool
    quiet_hours: QuietHours | None
    time_zone: str


class DeviceKeys(Input, frozen=True):
    """How news is encrypted for a device."""

    p256dh: Annotated[
        str,
        Meta(
            pattern="^[A-Za-z0-9_-]{87}=?$",
            description="The device's public key, base64url.",
            examples=["B" + 86 * "A"],
        ),
    ]
    auth: Annotated[
        str,
        Meta(
            pattern="^[A-Za-z0-9_-]{22}(==)?$",
            description="The device's secret, base64url.",
            examples=[22 * "A"],
        ),
    ]


class DeviceInput(Input, frozen=True):
    """What `PushSubscription.toJSON()` gives in a browser, and the language to write in."""

    endpoint: Annotated[
        str,
        Meta(
            max_length=MAX_URL,
            description="The address at the browser's push service.",
            examples=["https://fcm.googleapis.com/fcm/send/x"],
        ),
    ]
    keys: Annotated[
        DeviceKeys, about("How to encrypt.", {"p256dh": "B" + 86 * "A", "auth": 22 * "A"})
    ]
    language: Annotated[str, about("One of en, it, de, es, fr.", "it")] = "en"

    def subscription(self) -> Subscription:
        """Return the device's subscription."""
        keys = {"p256dh": self.keys.p256dh, "auth": self.keys.auth}
        return Subscription(endpoint=self.endpoint, language=self.language[:MAX_LANGUAGE], **keys)


class PushKey(View, frozen=True):
    """What browsers want as `applicationServerKey`."""

    public_key: str


class Logout(Input, frozen=True):
    """What Keycloak sends when a session ends."""

    logout_token: Annotated[str, about("A logout token, signed by the realm.", "eyJhbGciOi…")] = (
        msgspec.field(name="logout_token")
    )


class Done(Confirmation, frozen=True, kw_only=True):
    """What was done."""

    success: bool


class OnlineStatus(View, frozen=True):
    """Whether a user is connected."""

    user_id: str
    is_online: bool


def listed(found: Listed) -> NotificationList:
    """Return a part of a user's list."""
    page = found.page
    return NotificationList(
        NotificationPage(
            notifications=[_view(one) for one in page.items],
            total=found.total,
            limit=page.window.limit,
            offset=page.window.offset,
            has_more=page.has_more,
        )
    )


def newer(found: Newer) -> NewerPage:
    """Return a part of a user's newer list."""
    return NewerPage(
        items=[
            NewerView(
                id=one.id,
                number=one.number,
                type=cast("ListedKind", one.type),
                metadata=dict(one.metadata),
                read=one.read,
                created_at=instant_text(one.created_at),
                others=others,
            )
            for one, others in found.items
        ],
        has_more=found.has_more,
        before=found.before,
        unread_count=found.unread,
    )


def changes(given: PreferencesInput) -> dict[str, Any]:
    """Return the preferences that were given.

    Raises:
        InvalidError: names the field.
    """
    found = {name: value for name, value in asdict(given).items() if value is not msgspec.UNSET}
    if "time_zone" in found:
        found["time_zone"] = texts.time_zone(found["time_zone"]) or Preferences().time_zone
    return found


def preferences(one: Preferences) -> PreferencesView:
    """Return what a user wants."""
    return PreferencesView(
        muted=sorted(one.muted),
        mailed=sorted(one.mailed),
        pushed=sorted(one.pushed),
        daily=one.daily,
        quiet_hours=one.quiet_hours,
        time_zone=one.time_zone,
    )


def _view(one: Notification) -> NotificationView:
    return NotificationView(
        id=one.id,
        user_id=one.user_id,
        type=cast("OlderKind", one.type),
        metadata=dict(one.metadata),
        read=one.read,
        created_at=instant_text(one.created_at),
        updated_at=instant_text(one.updated_at),
    )
