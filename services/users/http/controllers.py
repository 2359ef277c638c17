"""Decode, guard, call a use case, encode."""

from typing import Annotated

from litestar import Controller, Response, delete, get, post, put
from litestar.di import NamedDependency, Provide
from litestar.params import FromPath, FromQuery, JSONBody, MultipartBody, QueryParameter

from services.contracts.pictures import MAX_PICTURE_BYTES
from services.kit.caching.response_cache import Public, cacheable, invalidating, mark_public
from services.kit.http import paging
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, Visitor
from services.kit.http.client_address import ClientAddress, provide_client_address
from services.kit.http.error_responses import exception_handler, problem
from services.kit.http.multipart import file_limit
from services.users import domain
from services.users.application.account_deletion import AccountDeletion
from services.users.application.passwords import PasswordUseCases
from services.users.application.profiles import AccountUseCases, Change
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

# More than a picture, so that one that is too large is refused by its field.
FORM_BYTES = MAX_PICTURE_BYTES + 1_500_000
PICTURE_LIMIT = file_limit(MAX_PICTURE_BYTES)
SEARCH_DEFAULT = 10
SEARCH_MAX = 20
CLIENT_ADDRESS = {"client_address": Provide(provide_client_address, sync_to_thread=False)}


class UserController(Controller):
    """Profiles."""

    path = "/"
    tags = ("users",)
    middleware = (invalidating,)
    dependencies = CLIENT_ADDRESS

    @get("/search", responses=documented(400, 503), summary="Find users by the start of a name")
    async def search(
        self,
        accounts: NamedDependency[AccountUseCases],
        role: FromQuery[str | None] = None,
        prefix: Annotated[str, QueryParameter(max_length=255)] = "",
        limit: FromQuery[str | None] = None,
        offset: FromQuery[str | None] = None,
    ) -> SearchPage:
        """Return members first; case and accents do not count."""
        asked = paging.window(limit, offset, default=SEARCH_DEFAULT, maximum=SEARCH_MAX)
        page = await accounts.search(prefix, role or None, asked)
        return SearchPage.of(page, lambda user: user_view(accounts, user))

    @get("/{user_id:str}", middleware=[cacheable], responses=documented(404, 503), summary="A user")
    async def get_user(
        self, user_id: FromPath[str], visitor: Visitor, accounts: NamedDependency[AccountUseCases]
    ) -> UserView:
        """Return the public view, or the whole account to its owner."""
        user = await accounts.get(user_id)
        own = visitor is not None and visitor.user_id == user.id
        mark_public(Public(made_from=(user.id,), is_writer=lambda one: one.user_id == user.id))
        account = account_view(user) if own else AccountView(username=user.account.username)
        return UserView(
            id=user.id, role=user.role, account=account, profile=profile_view(accounts, user)
        )

    @put(
        "/{user_id:str}",
        status_code=204,
        security=BEARER,
        responses=documented(400, 401, 403, 404, 503),
        summary="Replace account and profile",
    )
    async def update(
        self,
        user_id: FromPath[str],
        data: JSONBody[UserChange],
        caller: Caller,
        accounts: NamedDependency[AccountUseCases],
    ) -> None:
        """Replace everything editable; what is absent is removed."""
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
        await accounts.update(caller, user_id, change)

    @delete(
        "/{user_id:str}",
        status_code=204,
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="Delete an account",
    )
    async def remove(
        self,
        user_id: FromPath[str],
        caller: Caller,
        accounts: NamedDependency[AccountUseCases],
        account_deletion: NamedDependency[AccountDeletion],
    ) -> Response[None]:
        """Delete the account and, by event, what belongs to it; `Location` names a receipt."""
        receipt = await account_deletion.delete(caller, user_id)
        return Response(None, headers={"Location": accounts.addresses.receipt(receipt)})

    @post(
        "/{user_id:str}/avatar",
        status_code=200,
        security=BEARER,
        request_max_body_size=FORM_BYTES,
        opt=PICTURE_LIMIT,
        responses=documented(400, 401, 403, 404, 413, 503),
        summary="Set the picture",
    )
    async def set_avatar(
        self,
        user_id: FromPath[str],
        caller: Caller,
        accounts: NamedDependency[AccountUseCases],
        data: MultipartBody[AvatarForm],
    ) -> AvatarView:
        """Store the form's ``avatar``; without one the default picture is set."""
        content = await data.avatar.read() if data.avatar is not None else None
        address = await accounts.set_avatar(caller, user_id, content)
        return AvatarView(user_id=user_id, avatar_url=address)

    @delete(
        "/{user_id:str}/avatar",
        status_code=204,
        security=BEARER,
        responses=documented(401, 403, 404, 503),
        summary="Remove the picture",
    )
    async def remove_avatar(
        self, user_id: FromPath[str], caller: Caller, accounts: NamedDependency[AccountUseCases]
    ) -> None:
        """Go back to the default picture."""
        await accounts.remove_avatar(caller, user_id)

    @put(
        "/{user_id:str}/password",
        status_code=204,
        security=BEARER,
        responses=documented(400, 401, 403, 404, 429, 503),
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
        """Change it after checking the current one."""
        words = (data.current_password, data.new_password, data.confirm_password)
        await passwords.change(caller, user_id, words, client_address, data.otp)

    @post(
        "/{user_id:str}/verification",
        status_code=202,
        security=BEARER,
        exception_handlers={Exception: exception_handler(problem)},
        responses=documented(401, 403, 404, 429, 503, problem=True),
        summary="Mail the verification link again",
    )
    async def ask_verification(
        self,
        user_id: FromPath[str],
        caller: Caller,
        passwords: NamedDependency[PasswordUseCases],
        client_address: ClientAddress,
    ) -> None:
        """Send the mail that verifies the account's address."""
        await passwords.ask_verification(caller, user_id, client_address)
