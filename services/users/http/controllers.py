"""HTTP routes for user profiles, avatars, passwords and account deletion."""

from typing import Annotated

from litestar import Controller, Response, delete, get, post, put
from litestar.di import NamedDependency, Provide
from litestar.params import FromPath, FromQuery, JSONBody, MultipartBody, QueryParameter

from services.contracts.pictures import MAX_PICTURE_BYTES
from services.contracts.teams import Permission
from services.kit.caching.response_cache import Public, cacheable, invalidating, mark_public
from services.kit.http import paging
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import (
    ALLOWS_SUSPENDED,
    BEARER,
    DEFERS_SESSION_CHECK,
    SHOWS_PRIVATE_DATA,
    Caller,
    Visitor,
)
from services.kit.http.client_address import ClientAddress, provide_client_address
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.multipart import file_limit
from services.kit.http.teams import team_permission
from services.users import domain
from services.users.application.passwords import PasswordUseCases
from services.users.application.profiles import Change, ProfileUseCases
from services.users.application.security.deletion_requests import DeletionRequests
from services.users.http.schemas import (
    AccountView,
    AvatarForm,
    AvatarView,
    PasswordRequest,
    SearchPage,
    UserChange,
    UserView,
    account_view,
    profile_view,
    user_view,
)

# The form limit exceeds the file limit, so that the error for a large file can name the field.
FORM_BYTES = MAX_PICTURE_BYTES + 1_500_000
PICTURE_LIMIT = file_limit(MAX_PICTURE_BYTES)
SEARCH_DEFAULT = 10
SEARCH_MAX = 20
CLIENT_ADDRESS = {"client_address": Provide(provide_client_address, sync_to_thread=False)}


class UserController(Controller):
    """Routes for reading and managing users."""

    path = "/"
    tags = ("users",)
    middleware = (invalidating,)
    dependencies = CLIENT_ADDRESS

    @ExpensiveRead()
    @get(
        "/search",
        responses=documented(400, 503),
        operation_id="searchUsers",
        legacy=True,
        summary="Search users",
    )
    async def search(
        self,
        profiles: NamedDependency[ProfileUseCases],
        role: FromQuery[str | None] = None,
        prefix: Annotated[str, QueryParameter(max_length=255)] = "",
        limit: FromQuery[str | None] = None,
        offset: FromQuery[str | None] = None,
    ) -> SearchPage:
        """Find users by name prefix. Members are listed before organizations."""
        window = paging.window(limit, offset, default=SEARCH_DEFAULT, maximum=SEARCH_MAX)
        page = await profiles.search(prefix, role or None, window)
        return SearchPage.of(page, lambda user: user_view(profiles, user))

    @get(
        "/{user_id:str}",
        middleware=[cacheable],
        responses=documented(404, 503),
        opt={**SHOWS_PRIVATE_DATA, **team_permission(Permission.READ_EVENTS, checks_event=True)},
        operation_id="getUser",
        legacy=True,
        summary="Get a user",
    )
    async def get_user(
        self, user_id: FromPath[str], visitor: Visitor, profiles: NamedDependency[ProfileUseCases]
    ) -> UserView:
        """Return a user's public profile. The owner also receives the private account fields.

        An organization can also be requested by its handle, such as `@sunset`.
        """
        user = await profiles.get_by_id_or_handle(user_id, visitor)
        is_owner = (
            visitor is not None
            and visitor.user_id == user.id
            and visitor.can(Permission.EDIT_PROFILE)
        )
        if not profiles.is_hidden(user):
            mark_public(
                Public(source_ids=(user.id,), is_writer=lambda caller: caller.user_id == user.id)
            )
        account = account_view(user) if is_owner else AccountView(username=user.account.username)
        return UserView(
            id=user.id,
            role=user.role,
            account=account,
            profile=profile_view(profiles, user),
            handle=user.handle,
        )

    @put(
        "/{user_id:str}",
        status_code=204,
        security=BEARER,
        responses=documented(401, 403, 404, 503, codes={400: ["reserved-name"]}),
        opt=team_permission(Permission.EDIT_PROFILE),
        operation_id="updateUser",
        legacy=True,
        summary="Update a user",
    )
    async def update(
        self,
        user_id: FromPath[str],
        data: JSONBody[UserChange],
        caller: Caller,
        profiles: NamedDependency[ProfileUseCases],
    ) -> None:
        """Replace all editable account and profile fields. Omitted optional fields are cleared."""
        account = data.account
        profile = data.profile
        change = Change(
            dark_mode=account.dark_mode,
            language=account.language,
            gender=account.gender,
            birth_date=domain.birth_date(account.birth_date),
            interests=account.interests,
            name=profile.name,
            bio=profile.bio,
            contacts=profile.contacts,
        )
        await profiles.update(caller, user_id, change)

    @delete(
        "/{user_id:str}",
        status_code=204,
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        # The use case checks the session, so that a repeated deletion gets a 404 and not a 401.
        opt={**ALLOWS_SUSPENDED, **DEFERS_SESSION_CHECK},
        operation_id="deleteUser",
        legacy=True,
        summary="Delete an account",
    )
    async def remove(
        self,
        user_id: FromPath[str],
        caller: Caller,
        profiles: NamedDependency[ProfileUseCases],
        deletion_requests: NamedDependency[DeletionRequests],
    ) -> Response[None]:
        """Delete the account and start erasing its data.

        With `X-Step-Up-Token`, the deletion is immediate and `Location` links to a receipt.
        Without it, or soon after a change of email address, the account is closed immediately and
        deleted after 7 days. A link in an email cancels that deletion.
        """
        receipt = await deletion_requests.request(caller, user_id)
        headers = {"Location": profiles.urls.receipt(receipt)} if receipt else {}
        return Response(None, headers=headers)

    @post(
        "/{user_id:str}/avatar",
        status_code=200,
        security=BEARER,
        request_max_body_size=FORM_BYTES,
        opt={**PICTURE_LIMIT, **team_permission(Permission.EDIT_PROFILE)},
        responses=documented(400, 401, 403, 404, 413, 503),
        operation_id="setAvatar",
        legacy=True,
        summary="Upload an avatar",
    )
    async def set_avatar(
        self,
        user_id: FromPath[str],
        caller: Caller,
        profiles: NamedDependency[ProfileUseCases],
        data: MultipartBody[AvatarForm],
    ) -> AvatarView:
        """Set the user's avatar. A form without a file restores the default avatar."""
        content = await data.avatar.read() if data.avatar is not None else None
        avatar_url = await profiles.set_avatar(caller, user_id, content)
        return AvatarView(user_id=user_id, avatar_url=avatar_url)

    @delete(
        "/{user_id:str}/avatar",
        status_code=204,
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        opt=team_permission(Permission.EDIT_PROFILE),
        operation_id="deleteAvatar",
        legacy=True,
        summary="Delete an avatar",
    )
    async def remove_avatar(
        self, user_id: FromPath[str], caller: Caller, profiles: NamedDependency[ProfileUseCases]
    ) -> None:
        """Delete the user's avatar, restoring the default."""
        await profiles.remove_avatar(caller, user_id)

    @put(
        "/{user_id:str}/password",
        status_code=204,
        security=BEARER,
        responses=documented(
            401,
            404,
            429,
            503,
            codes={400: ["otp-required"], 403: ["required-action", "step-up-required"]},
        ),
        opt=ALLOWS_SUSPENDED,
        operation_id="changePassword",
        legacy=True,
        summary="Change the password",
    )
    async def change_password(
        self,
        user_id: FromPath[str],
        data: JSONBody[PasswordRequest],
        caller: Caller,
        passwords: NamedDependency[PasswordUseCases],
        client_address: ClientAddress,
    ) -> None:
        """Change the user's password and sign out the user's other sessions."""
        submitted = (data.current_password, data.new_password, data.confirm_password)
        await passwords.change(caller, user_id, submitted, client_address, data.otp)

    @post(
        "/{user_id:str}/verification",
        status_code=202,
        security=BEARER,
        responses=documented(401, 403, 404, 429, 503),
        opt=ALLOWS_SUSPENDED,
        operation_id="resendVerificationEmail",
        summary="Resend the verification email",
    )
    async def resend_verification(
        self,
        user_id: FromPath[str],
        caller: Caller,
        passwords: NamedDependency[PasswordUseCases],
        client_address: ClientAddress,
    ) -> None:
        """Send a new verification link to the account's email address."""
        await passwords.resend_verification(caller, user_id, client_address)
