"""Reads the follows behind suggestions, and stores the opt-outs (ADR 130)."""

from collections.abc import Collection, Mapping, Sequence

from services.interactions.storage.relations import NEWEST, USERS, pair_id
from services.kit.restore_hooks import Report, Restore
from services.kit.storage import mongo
from services.kit.storage.mongo import Document, Mongo
from services.kit.storage.revocations import Revocations
from services.kit.storage.tombstones import pseudonym

OPTED_OUT = "hidesFromSuggestions"
# Counts how often a user has withdrawn an opt-out, so that a restore reapplies only later ones.
OPT_INS = "suggestionOptIns"


class MongoSuggestions:
    """Queries for people to follow, and the opt-outs in the local copies of the profiles."""

    def __init__(self, database: Mongo) -> None:
        self._users = database[USERS]
        self._follows = database["follows"]
        self._blocks = database["blocks"]
        self._opt_outs = Revocations(database, "suggestions")

    async def followed_by(self, user_ids: Sequence[str], limit: int) -> Mapping[str, Sequence[str]]:
        """Return the IDs of the accounts that each user followed last, at most `limit` each."""
        newest_follows = {
            "from": self._follows.name,
            "localField": "_id",
            "foreignField": "userId",
            "pipeline": [{"$sort": dict(NEWEST)}, {"$limit": limit}],
            "as": "follows",
        }
        stages: list[Document] = [
            {"$match": {"_id": {"$in": list(user_ids)}}},
            {"$lookup": newest_follows},
            {"$project": {"targets": "$follows.target"}},
        ]
        return {row["_id"]: row["targets"] async for row in await self._users.aggregate(stages)}

    async def connected_to(self, user_id: str, other_ids: Collection[str]) -> set[str]:
        """Return those of `other_ids` that a user follows, blocks or is blocked by."""
        outgoing = [pair_id(other_id, user_id) for other_id in other_ids]
        incoming = [pair_id(user_id, other_id) for other_id in other_ids]
        rows = await self._follows.find({"_id": {"$in": outgoing}}).to_list()
        rows += await self._blocks.find({"_id": {"$in": [*outgoing, *incoming]}}).to_list()
        return {row[field] for row in rows for field in ("target", "userId")} - {user_id}

    async def set_opt_out(self, user_id: str, *, is_opted_out: bool) -> None:
        """Store whether a user must not be suggested. An opt-out also survives a restore."""
        session = mongo.session()
        if not is_opted_out:
            change = {"$unset": {OPTED_OUT: ""}, "$inc": {OPT_INS: 1}}
            await self._users.update_one({"_id": user_id, OPTED_OUT: True}, change, session=session)
        elif row := await self._users.find_one_and_update(
            {"_id": user_id}, {"$set": {OPTED_OUT: True}}, session=session
        ):
            await self._opt_outs.add(f"{pseudonym(user_id)}:{row.get(OPT_INS, 0)}")

    async def reapply_revocations(self, _: Restore, __: Report) -> None:
        """Opt out the users who did so after a restore's target."""
        opt_ins: dict[str, int] = {}
        async for subject in self._opt_outs.restored():
            user_hash, count = subject.split(":")
            opt_ins[user_hash] = max(int(count), opt_ins.get(user_hash, 0))
        if not opt_ins:
            return
        async for row in self._users.find({}, [OPT_INS]):
            logged = opt_ins.get(pseudonym(row["_id"]))
            if logged is not None and logged >= row.get(OPT_INS, 0):
                change = {"$set": {OPTED_OUT: True, OPT_INS: logged}}
                await self._users.update_one({"_id": row["_id"]}, change)
