"""The route that suggests people to follow."""

from typing import Annotated

from litestar import get
from litestar.di import NamedDependency
from litestar.params import FromPath

from services.interactions.application.suggestions import MAX_SUGGESTIONS, SuggestionUseCases
from services.interactions.http.schemas import PersonView, person
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, AnyConnection, Caller, dependency
from services.kit.http.expensive_reads import ExpensiveRead
from services.kit.http.schemas import View, about


class SuggestionView(View, frozen=True, kw_only=True):
    """A member to follow, and the reason."""

    member: Annotated[PersonView, about("The suggested member.")]
    followed_by: Annotated[
        PersonView, about("A follower of the suggested member whom the caller follows.")
    ]
    mutual_count: Annotated[
        int, about("Number of such followers, including `followedBy`. Only recent follows count.")
    ]


class SuggestionList(View, frozen=True, kw_only=True):
    """People to follow, most mutual follows first."""

    items: Annotated[list[SuggestionView], about(f"At most {MAX_SUGGESTIONS} suggestions.")]


async def _has_many_follows(connection: AnyConnection) -> bool:
    suggestions: SuggestionUseCases = await dependency(connection, "suggestions")
    return await suggestions.has_many_follows(connection.path_params["user_id"])


@ExpensiveRead(only_if=_has_many_follows)
@get(
    "/users/{user_id:str}/suggestions",
    tags=["users"],
    security=BEARER,
    responses=documented(401, 403, 503),
    operation_id="listFollowSuggestions",
    summary="List people to follow",
)
async def list_suggestions(
    user_id: FromPath[str], caller: Caller, suggestions: NamedDependency[SuggestionUseCases]
) -> SuggestionList:
    """Return members who are followed by members that the caller follows."""
    items = [
        SuggestionView(
            member=person(member), followed_by=person(mutuals[0]), mutual_count=len(mutuals)
        )
        for member, mutuals in await suggestions.list_for_user(caller, user_id)
    ]
    return SuggestionList(items=items)
