"""The MongoDB repository of team members and invitations."""

import uuid
from collections.abc import Collection, Sequence

from msgspec.structs import replace
from pymongo import IndexModel

from services.kit.restore_hooks import Finding, Report, Restore
from services.kit.runtime.clock import Clock, utc_now
from services.kit.storage import mongo, revocations
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Indexes, Mongo
from services.kit.storage.revocations import Revocations
from services.users.application.team_models import Access, Invitation, Member
from services.users.storage.accounts import COLLECTION as PROFILES

MEMBERS = "team_members"
INVITATIONS = "team_invitations"
# Each attempt to send an invitation generates a token, and a failed attempt may still arrive.
MAX_TOKENS = 5

TEAM_INDEXES: Indexes = {
    MEMBERS: [IndexModel("organizationId"), IndexModel("userId")],
    INVITATIONS: [
        IndexModel("organizationId"),
        IndexModel("email"),
        IndexModel("invitedBy"),
        IndexModel("tokenDigests"),
        IndexModel("expiresAt", expireAfterSeconds=0),
    ],
    **revocations.INDEXES,
}


class MongoTeams:
    """Stores team members and invitations. Implements `Teams` and `TeamData`."""

    def __init__(self, database: Mongo, *, clock: Clock = utc_now) -> None:
        self._profiles = database[PROFILES]
        self._members = database[MEMBERS]
        self._invitations = database[INVITATIONS]
        self._revoked_grants = Revocations(database, "team grant")
        self._revoked_invitations = Revocations(database, "team invitation")
        self._clock = clock

    async def lock(self, user_id: str) -> bool:
        """Write to a profile to make concurrent transactions conflict. Return whether it exists."""
        result = await self._profiles.update_one(
            {"_id": user_id}, {"$inc": {"teamLock": 1}}, session=mongo.session()
        )
        return result.matched_count == 1

    async def requiring_second_factor(self, organization_ids: Collection[str]) -> set[str]:
        """Return those of the organizations that require a second factor of their team."""
        query = {"_id": {"$in": list(organization_ids)}, "teamRequiresSecondFactor": True}
        rows = self._profiles.find(query, {"_id": 1}, session=mongo.session())
        return {row["_id"] async for row in rows}

    async def try_set_second_factor_policy(self, organization_id: str, *, required: bool) -> bool:
        """Store whether a team needs a second factor. Return whether the policy has changed."""
        query = {
            "_id": organization_id,
            "teamRequiresSecondFactor": {"$ne": True} if required else True,
        }
        change = {"$set": {"teamRequiresSecondFactor": required}}
        result = await self._profiles.update_one(query, change, session=mongo.session())
        return result.modified_count == 1

    async def member(self, organization_id: str, user_id: str) -> Member | None:
        """Return a user's membership in an organization's team, or ``None``."""
        query = {"_id": _member_id(organization_id, user_id)}
        row = await self._members.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Member)

    async def members(self, organization_id: str) -> Sequence[Member]:
        """Return the members of a team, oldest first."""
        return await self._find_members({"organizationId": organization_id})

    async def memberships(self, user_id: str) -> Sequence[Member]:
        """Return a user's memberships, oldest first."""
        return await self._find_members({"userId": user_id})

    async def _find_members(self, query: Document) -> Sequence[Member]:
        rows = self._members.find(query, session=mongo.session()).sort("joinedAt")
        return [from_document(row, Member) async for row in rows]

    async def add_member(self, organization_id: str, user_id: str, access: Access) -> Member:
        """Store and return a new member."""
        member = Member(
            id=_member_id(organization_id, user_id),
            organization_id=organization_id,
            user_id=user_id,
            access=access,
            grant_id=uuid.uuid4().hex,
            joined_at=self._clock(),
        )
        await self._members.insert_one(to_document(member), session=mongo.session())
        return member

    async def set_access(self, member: Member, access: Access) -> Member:
        """Revoke a member's current access, and return the member with the new access."""
        changed = replace(
            member, access=access, grant_id=uuid.uuid4().hex, changed_at=self._clock()
        )
        change = merge_update(changed, to_document(changed))
        await self._members.update_one({"_id": member.id}, change, session=mongo.session())
        await self._revoked_grants.add(member.grant_id)
        return changed

    async def remove_member(self, member: Member) -> None:
        """Delete a member and record the revocation."""
        await self._members.delete_one({"_id": member.id}, session=mongo.session())
        await self._revoked_grants.add(member.grant_id)

    async def invitations(self, organization_id: str) -> Sequence[Invitation]:
        """Return an organization's pending invitations, oldest first."""
        return await self._find_invitations({"organizationId": organization_id})

    async def invitations_to(self, email: str) -> Sequence[Invitation]:
        """Return the pending invitations to an email address, oldest first."""
        return await self._find_invitations({"email": email.lower()})

    async def invitation_by_token(self, digest: str) -> Invitation | None:
        """Return the pending invitation with a token's hash, or ``None``."""
        return next(iter(await self._find_invitations({"tokenDigests": digest})), None)

    async def _find_invitations(self, query: Document) -> Sequence[Invitation]:
        rows = self._invitations.find(query | self._not_expired(), session=mongo.session())
        return [from_document(row, Invitation) async for row in rows.sort("createdAt")]

    def _not_expired(self) -> Document:
        return {"expiresAt": {"$gt": self._clock()}}

    async def add_invitation(self, invitation: Invitation) -> None:
        """Store a new invitation, which has no token yet."""
        await self._invitations.insert_one(to_document(invitation), session=mongo.session())

    async def add_token(self, invitation_id: str, digest: str) -> Invitation | None:
        """Add a token's hash to a pending invitation. Return the invitation, or ``None``."""
        row = await self._invitations.find_one_and_update(
            {"_id": invitation_id} | self._not_expired(),
            {"$push": {"tokenDigests": {"$each": [digest], "$slice": -MAX_TOKENS}}},
        )
        return None if row is None else from_document(row, Invitation)

    async def remove_invitation(self, invitation: Invitation) -> None:
        """Delete an invitation and record the revocation."""
        await self._invitations.delete_one({"_id": invitation.id}, session=mongo.session())
        await self._revoked_invitations.add(invitation.id)

    async def erase(self, user_id: str, email: str) -> None:
        """Delete an account's team, memberships, and the invitations from and to it.

        No revocations are needed, because a restore repeats the erasure.
        """
        session = mongo.session()
        own = {"organizationId": user_id}
        await self._members.delete_many({"$or": [own, {"userId": user_id}]}, session=session)
        await self._invitations.delete_many(
            {"$or": [own, {"invitedBy": user_id}, {"email": email.lower()}]}, session=session
        )

    async def reapply_revocations(self, _: Restore, report: Report) -> None:
        """Delete the members and invitations that were removed or changed after the target."""
        invitation_ids = {subject async for subject in self._revoked_invitations.restored()}
        async for row in self._invitations.find({}, {"_id": 1}):
            if row["_id"] in invitation_ids:
                await self._invitations.delete_one({"_id": row["_id"]})
        grant_ids = {subject async for subject in self._revoked_grants.restored()}
        async for row in self._members.find({}, {"grantId": 1}):
            if row["grantId"] in grant_ids:
                detail = "The member was removed or changed after the target."
                await report(Finding(kind="team member removed", subject=row["_id"], detail=detail))
                await self._members.delete_one({"_id": row["_id"]})


def _member_id(organization_id: str, user_id: str) -> str:
    return f"{organization_id}:{user_id}"
