"""Suggests members to follow, by mutual follows (ADR 130)."""

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from services.contracts.roles import MEMBER
from services.interactions.application.ports import Follows, Suggestions
from services.interactions.application.user_lists import ListedUser, load_users
from services.interactions.application.visibility import Visibility
from services.interactions.domain import User
from services.kit.http.paging import Window
from services.kit.identity.verifier import Identity
from services.kit.storage.ports import Replica

MAX_SUGGESTIONS = 6
# These limits bound the work of a request, however many accounts anyone follows.
OWN_FOLLOWS = Window(limit=200, offset=0)
MAX_MUTUALS = 50
FOLLOWS_PER_MUTUAL = 50
MAX_CANDIDATES = 500
# The suggestions of a user whose follows reach this window count as an expensive read.
MANY_FOLLOWS = Window(limit=1, offset=20)


class Suggestion(NamedTuple):
    """A member to follow. `mutuals` are the members who follow them and whom the viewer follows."""

    member: ListedUser
    mutuals: Sequence[ListedUser]


@dataclass(frozen=True, kw_only=True)
class SuggestionUseCases:
    """Finds people to follow. It reads only follows, which are public, and blocks."""

    users: Replica[User]
    visibility: Visibility
    follows: Follows
    suggestions: Suggestions

    async def has_many_follows(self, user_id: str) -> bool:
        """Return whether a user follows so many accounts that their suggestions are expensive."""
        return bool(await self.follows.list_entries(user_id, MANY_FOLLOWS))

    async def list_for_user(self, caller: Identity, user_id: str) -> Sequence[Suggestion]:
        """Return the members that a user may want to follow, most mutual follows first.

        Raises:
            ForbiddenError: the caller is not the given user.
        """
        caller.check_self(user_id)
        if caller.is_suspended:
            return []
        hidden_ids = self.visibility.hidden_from(caller).user_ids
        # A block deletes the follows in both directions, so no mutual is blocked or blocking.
        entries = await self.follows.list_entries(user_id, OWN_FOLLOWS)
        followed_ids = [entry.target for entry in entries]
        mutuals = (await self._visible_members(followed_ids, hidden_ids))[:MAX_MUTUALS]
        if not mutuals:
            return []
        by_candidate = await self._mutuals_by_candidate(mutuals, {user_id, *followed_ids})
        ranked_ids = sorted(by_candidate, key=lambda key: -len(by_candidate[key]))
        members = await self._visible_members(ranked_ids[:MAX_CANDIDATES], hidden_ids)
        connected_ids = await self.suggestions.connected_to(user_id, [item.id for item in members])
        suggestions = [
            Suggestion(member, by_candidate[member.id])
            for member in members
            if member.id not in connected_ids and not member.user.hides_from_suggestions
        ]
        return suggestions[:MAX_SUGGESTIONS]

    async def _mutuals_by_candidate(
        self, mutuals: Sequence[ListedUser], excluded_ids: Collection[str]
    ) -> Mapping[str, Sequence[ListedUser]]:
        mutual_ids = [mutual.id for mutual in mutuals]
        followed_by = await self.suggestions.followed_by(mutual_ids, FOLLOWS_PER_MUTUAL)
        by_candidate: defaultdict[str, list[ListedUser]] = defaultdict(list)
        for mutual in mutuals:
            for candidate_id in followed_by.get(mutual.id, ()):
                if candidate_id not in excluded_ids:
                    by_candidate[candidate_id].append(mutual)
        return by_candidate

    async def _visible_members(
        self, user_ids: Sequence[str], hidden_ids: Collection[str]
    ) -> Sequence[ListedUser]:
        """Load users in order, without organizations and hidden or deleted accounts."""
        users = await load_users(self.users, [key for key in user_ids if key not in hidden_ids])
        return [item for item in users if item.user.role == MEMBER]
