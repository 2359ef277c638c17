"""MongoDB storage of artists and their follows, and the queries for their events."""

import re
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime, timedelta
from typing import Final

import msgspec
import pymongo
from bson import Regex
from msgspec.structs import replace
from pymongo import ASCENDING, DESCENDING, IndexModel, ReturnDocument, UpdateOne

from services.events.application.artist_ports import Period
from services.events.application.models import RelationKind
from services.events.domain import slugs
from services.events.domain.artists import Artist, ArtistFollow, LineupAnnouncement
from services.events.domain.event import Event, Status
from services.events.domain.search import tokenizer
from services.events.domain.visibility import Visibility
from services.events.storage import documents, series
from services.events.storage.events import COLLECTION, SEARCH_SECONDS, MongoEvents
from services.events.storage.search import filters
from services.events.storage.search.index_scan import EVENT_PROJECTION
from services.events.storage.user_relations import MUTED, RELATIONS
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.runtime import write_budget
from services.kit.runtime.clock import utc_now
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Indexes, Mongo

ARTISTS: Final = "artists"
FOLLOWS: Final = "artist_follows"
ANNOUNCEMENTS: Final = "lineup_announcements"
RETRY_DELAY: Final = timedelta(minutes=1)
# Query limits, far above what the limits on creating and following allow in normal use.
MAX_CREATED: Final = 50_000
MAX_FOLLOWS: Final = 1_000
ARTIST_INDEXES: Indexes = {
    ARTISTS: [
        IndexModel("terms"),
        IndexModel("slugCode", unique=True),
        IndexModel(["creatorId", "createdAt"]),
        IndexModel("mergedInto"),
    ],
    FOLLOWS: [IndexModel(["artistId", "userId"]), IndexModel(["userId", "createdAt"])],
    ANNOUNCEMENTS: [IndexModel("dueAt")],
}


class MongoArtists:
    """The MongoDB repository of artists. A merged artist is retained as a redirect."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[ARTISTS]

    async def find(self, id_or_slug: str) -> Artist | None:
        """Return an artist, or the artist that it was merged into."""
        if not mongo.may_be_id(id_or_slug):
            return None
        code = slugs.code_of(id_or_slug)
        query = {"slugCode": code} if code else {"_id": id_or_slug}
        row = await self._rows.find_one(query, session=mongo.session())
        if row and row["mergedInto"]:
            row = await self._rows.find_one({"_id": row["mergedInto"]}, session=mongo.session())
        return None if row is None else from_document(row, Artist)

    async def get_many(self, artist_ids: Collection[str]) -> Mapping[str, Artist]:
        """Return artists by the requested ID. A merged ID maps to the artist that replaced it."""
        stored = await self._load(artist_ids)
        targets = await self._load(
            {item.merged_into for item in stored.values() if item.merged_into}
        )
        return {key: targets.get(item.merged_into or "", item) for key, item in stored.items()}

    async def _load(self, artist_ids: Collection[str]) -> dict[str, Artist]:
        if not artist_ids:
            return {}
        rows = self._rows.find({"_id": {"$in": list(artist_ids)}}, session=mongo.session())
        return {row["_id"]: from_document(row, Artist) async for row in rows.limit(len(artist_ids))}

    async def search(self, text: str, limit: int) -> Sequence[Artist]:
        """Return the artists with a name that has all word prefixes, most followed first."""
        words = tokenizer.query_tokens(text)[: documents.MAX_NAME_WORDS]
        # A name such as "!!!" has no words, and is found only as a whole.
        whole_name: list[Document] = [{"terms": tokenizer.name_key(text)}]
        prefixes: list[Document] = [{"terms": Regex(f"^{re.escape(word)}")} for word in words]
        query = {"$and": prefixes or whole_name, "mergedInto": None}
        rows = self._rows.find(query).hint([("terms", ASCENDING)])
        rows = rows.sort({"followerCount": DESCENDING, "createdAt": ASCENDING}).limit(limit)
        with pymongo.timeout(SEARCH_SECONDS):
            return [from_document(row, Artist) async for row in rows]

    async def created_by(self, creator_id: str, since: datetime | None = None) -> Sequence[Artist]:
        """Return the artists that an organization created, oldest first."""
        query: Document = {"creatorId": creator_id}
        if since is not None:
            query["createdAt"] = {"$gt": since}
        rows = self._rows.find(query, session=mongo.session()).sort("createdAt").limit(MAX_CREATED)
        return [from_document(row, Artist) async for row in rows]

    async def save(self, artist: Artist) -> None:
        """Store an artist. Read it in the same transaction, because follows change its count."""
        words = [*tokenizer.tokens(artist.name), *tokenizer.compound_tokens(artist.name)]
        row = {**to_document(artist), "terms": words or [tokenizer.name_key(artist.name)]}
        await self._rows.update_one(
            {"_id": artist.id}, merge_update(artist, row), upsert=True, session=mongo.session()
        )

    async def merge(self, duplicate_id: str, target_id: str) -> None:
        """Redirect a duplicate, and the artists that were merged into it, to the target."""
        session = mongo.session()
        query = {"$or": [{"_id": duplicate_id}, {"mergedInto": duplicate_id}]}
        await self._rows.update_many(query, {"$set": {"mergedInto": target_id}}, session=session)
        # A concurrent merge in the opposite direction must conflict, or both would be redirects.
        await self._rows.update_one({"_id": target_id}, mongo.LOCK, session=session)

    async def clear_creator(self, creator_id: str) -> int:
        """Remove an organization's ID and descriptions from its artists, within the budget."""
        change = {"$set": {"creatorId": None, "description": ""}}
        return await mongo.update_within_budget(self._rows, {"creatorId": creator_id}, change)


class MongoArtistFollows:
    """Stores the follows of artists, and keeps the artists' follower counts equal to them."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[FOLLOWS]
        self._artists = database[ARTISTS]

    async def exists(self, user_id: str, artist_id: str) -> bool:
        """Return whether a user follows an artist."""
        return await self._rows.find_one({"_id": _key(artist_id, user_id)}) is not None

    async def of_user(self, user_id: str) -> Sequence[ArtistFollow]:
        """Return a user's follows, newest first."""
        rows = self._rows.find({"userId": user_id}, session=mongo.session())
        rows = rows.sort("createdAt", DESCENDING).limit(MAX_FOLLOWS)
        return [msgspec.convert(row, ArtistFollow) async for row in rows]

    async def follower_ids(self, artist_id: str, after: str, limit: int) -> Sequence[str]:
        """Return the sorted IDs of an artist's followers, starting after the user ID `after`."""
        query = {"artistId": artist_id, "userId": {"$gt": after}}
        rows = self._rows.find(query, {"userId": 1}, session=mongo.session())
        return [row["userId"] async for row in rows.sort("userId").limit(limit)]

    async def add(self, follow: ArtistFollow) -> None:
        """Store a follow, unless it exists."""
        await self._add_all(follow.artist_id, [(follow.user_id, follow.created_at)])

    async def _add_all(self, artist_id: str, followers: Sequence[tuple[str, datetime]]) -> None:
        writes = [
            UpdateOne(
                {"_id": _key(artist_id, user_id)},
                {"$setOnInsert": {"artistId": artist_id, "userId": user_id, "createdAt": since}},
                upsert=True,
            )
            for user_id, since in followers
        ]
        result = await self._rows.bulk_write(writes, session=mongo.session())
        await self._count([artist_id], result.upserted_count)

    async def remove(self, user_id: str, artist_ids: Sequence[str]) -> int:
        """Delete a user's follows of these artists, and return their number."""
        if not artist_ids:
            return 0
        query = {"_id": {"$in": [_key(artist_id, user_id) for artist_id in artist_ids]}}
        followed_ids = await self._rows.distinct("artistId", query, session=mongo.session())
        await self._rows.delete_many(query, session=mongo.session())
        await self._count(followed_ids, -1)
        return len(followed_ids)

    async def move(self, duplicate_id: str, target_id: str) -> None:
        """Move as many follows to another artist as the write budget allows."""
        query = {"artistId": duplicate_id}
        batch = await mongo.within_budget(self._rows, query, write_budget.LARGE_ROW)
        rows = await self._rows.find(batch, session=mongo.session()).to_list()
        if rows:
            await self._add_all(target_id, [(row["userId"], row["createdAt"]) for row in rows])
            await self._rows.delete_many(batch, session=mongo.session())
            await self._count([duplicate_id], -len(rows))

    async def _count(self, artist_ids: Sequence[str], change: int) -> None:
        # This write also makes a follow conflict with a concurrent merge of the artist.
        await self._artists.update_many(
            {"_id": {"$in": list(artist_ids)}},
            {"$inc": {"followerCount": change}},
            session=mongo.session(),
        )


class MongoArtistEvents:
    """Finds and updates events by the artists in their line-ups."""

    def __init__(self, database: Mongo, repository: MongoEvents) -> None:
        self._events = database[COLLECTION]
        self._series = database[series.COLLECTION]
        self._repository = repository

    async def page(
        self, artist_id: str, period: Period, window: Window, visibility: Visibility, now: datetime
    ) -> Page[Event]:
        """Return an artist's public events, starting with the one that is closest to `now`."""
        is_upcoming = period == "upcoming"
        query = _public_events([artist_id], visibility)
        query["endsAt"] = {"$gt": now} if is_upcoming else {"$lte": now}
        order = ASCENDING if is_upcoming else DESCENDING
        rows = self._events.find(query, EVENT_PROJECTION).sort({"date": order, "_id": order})
        rows = rows.skip(window.offset).limit(window.limit + 1)
        with pymongo.timeout(SEARCH_SECONDS):
            return page_from_lookahead([documents.event(row) async for row in rows], window)

    async def latest(
        self, artist_ids: Collection[str], visibility: Visibility
    ) -> Mapping[str, Event]:
        """Return the public event with the latest start of each artist that has one."""
        if not artist_ids:
            return {}
        last_event = {"$top": {"sortBy": {"date": DESCENDING}, "output": "$_id"}}
        stages: list[Document] = [
            {"$match": _public_events(artist_ids, visibility)},
            {"$unwind": "$lineup"},
            {"$match": {"lineup.artistId": {"$in": list(artist_ids)}}},
            {"$group": {"_id": "$lineup.artistId", "eventId": last_event}},
        ]
        with pymongo.timeout(SEARCH_SECONDS):
            ids = {row["_id"]: row["eventId"] async for row in await self._events.aggregate(stages)}
            rows = self._events.find({"_id": {"$in": list(ids.values())}}, EVENT_PROJECTION)
            events = {row["_id"]: documents.event(row) async for row in rows.limit(len(artist_ids))}
        return {key: events[event_id] for key, event_id in ids.items() if event_id in events}

    async def has_other_organizer(self, artist_id: str, creator_id: str) -> bool:
        """Return whether another organization has published an event with the artist."""
        query = {"lineup.artistId": artist_id, "creatorId": {"$ne": creator_id}, **filters.PUBLIC}
        return await self._events.find_one(query, {"_id": 1}, session=mongo.session()) is not None

    async def relink(self, linked_id: str, artist: Artist, creator_id: str | None = None) -> None:
        """Give linked acts an artist's ID and name, in events and series, within the write budget.

        With `creator_id`, only that organization's line-ups change.
        """
        current = {"artistId": artist.id, "name": artist.name}
        outdated = {"$elemMatch": {"artistId": linked_id, "$nor": [current]}}
        owned = {"creatorId": creator_id} if creator_id else {}

        def change(event: Event) -> Event:
            lineup = tuple(
                replace(act, artist_id=artist.id, name=artist.name)
                if act.artist_id == linked_id
                else act
                for act in event.lineup
            )
            return replace(event, lineup=lineup)

        query = {"lineup.artistId": linked_id, "lineup": outdated, **owned}
        await self._repository.rename(query, change)
        query = {"template.lineup.artistId": linked_id, "template.lineup": outdated, **owned}
        await self._series.update_many(
            await mongo.within_budget(self._series, query, write_budget.LARGE_ROW),
            {"$set": {f"template.lineup.$[act].{key}": value for key, value in current.items()}},
            array_filters=[{"act.artistId": linked_id}],
            session=mongo.session(),
        )


class MongoLineupAnnouncements:
    """Stores one announcement per event. It has a `dueAt` while artists are pending."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[ANNOUNCEMENTS]
        self._relations = database[RELATIONS]
        self._muted = database[MUTED]
        self.poller = Poller()

    async def get(self, event_id: str) -> LineupAnnouncement | None:
        """Return an event's announcement, if it has one."""
        row = await self._rows.find_one({"_id": event_id}, session=mongo.session())
        return None if row is None else from_document(row, LineupAnnouncement)

    async def save(self, announcement: LineupAnnouncement) -> None:
        """Store an announcement. It is due immediately if it has pending artists."""
        due_at = utc_now() if announcement.pending_ids else None
        update = merge_update(announcement, {**to_document(announcement), "dueAt": due_at})
        await self._rows.update_one(
            {"_id": announcement.id}, update, upsert=True, session=mongo.session()
        )
        if due_at:
            mongo.after_commit(self.poller.wake)

    async def claim(self) -> LineupAnnouncement | None:
        """Return a due announcement and count the attempt. It is due again after a delay."""
        now = utc_now()
        row = await self._rows.find_one_and_update(
            {"dueAt": {"$lte": now}},
            {"$set": {"dueAt": now + RETRY_DELAY}, "$inc": {"tries": 1}},
            sort=[("dueAt", ASCENDING)],
            return_document=ReturnDocument.AFTER,
        )
        return None if row is None else from_document(row, LineupAnnouncement)

    async def delete(self, event_id: str) -> None:
        """Delete an event's announcement."""
        await self._rows.delete_one({"_id": event_id}, session=mongo.session())

    async def excluded_user_ids(self, user_ids: Sequence[str], event: Event) -> Collection[str]:
        """Return the users who mute the event's organizers or tags, or have a block with one."""
        if not user_ids:
            return ()
        session = mongo.session()
        users = {"$in": list(user_ids)}
        organizers = {"$in": [event.creator_id, *event.collaborator_ids]}
        mutes = [{"organizations": organizers}, {"tags": {"$in": list(event.tags)}}]
        block = {"kind": RelationKind.BLOCK.value, "until": None}
        blocking = {**block, "userId": users, "target": organizers}
        blocked = {**block, "userId": organizers, "target": users}
        return {
            *await self._muted.distinct("_id", {"_id": users, "$or": mutes}, session=session),
            *await self._relations.distinct("userId", blocking, session=session),
            *await self._relations.distinct("target", blocked, session=session),
        }


def _public_events(artist_ids: Collection[str], visibility: Visibility) -> Document:
    # `$expr` stops the query planner from trying the status indexes.
    statuses = [Status.PUBLISHED.value, Status.COMPLETED.value]
    return {
        "lineup.artistId": {"$in": list(artist_ids)},
        "$expr": {"$in": ["$status", statuses]},
        **filters.LISTED,
        **filters.NOT_ARCHIVED,
        **filters.not_hidden(visibility),
    }


def _key(artist_id: str, user_id: str) -> str:
    return f"{artist_id}:{user_id}"
