"""The MongoDB repository of series, and the queries for their nights and for scheduled drafts."""

from collections.abc import AsyncIterator, Sequence
from datetime import datetime
from functools import partial

from pymongo import DESCENDING, IndexModel

from services.contracts.messages import DELETED_USER_ID
from services.events.domain import slugs
from services.events.domain.event import Event, Status
from services.events.domain.publication import Field
from services.events.domain.series import MAX_UPCOMING, Series
from services.events.domain.visibility import Visibility
from services.events.storage import documents
from services.events.storage.events import COLLECTION as EVENTS
from services.events.storage.search import filters
from services.events.storage.search.index_scan import EVENT_PROJECTION
from services.events.storage.search.sort_keys import EARLIEST
from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.runtime import write_budget
from services.kit.runtime.poller import Poller
from services.kit.storage import mongo
from services.kit.storage.documents import from_document, merge_update, to_document
from services.kit.storage.mongo import Document, Indexes, Mongo

COLLECTION = "series"
POLL_SECONDS = 30.0
SERIES_INDEXES: Indexes = {
    COLLECTION: [
        IndexModel(["creatorId", "createdAt"]),
        IndexModel("slugCode", unique=True),
        IndexModel("managedBy"),
        IndexModel("template.lineup.artistId", sparse=True),
        IndexModel("dueAt", sparse=True),
    ]
}


class MongoSeries:
    """Stores series. The field `dueAt` is when the job next visits a series."""

    def __init__(self, database: Mongo) -> None:
        self._rows = database[COLLECTION]
        self._events = database[EVENTS]
        self.poller = Poller(max_seconds=POLL_SECONDS)

    async def get(self, id_or_slug: str) -> Series | None:
        """Return a series by its ID, or by its current or any earlier slug."""
        if not mongo.may_be_id(id_or_slug):
            return None
        code = slugs.code_of(id_or_slug)
        query = {"slugCode": code} if code else {"_id": id_or_slug}
        row = await self._rows.find_one(query, session=mongo.session())
        return None if row is None else from_document(row, Series)

    async def save(self, series: Series, due_at: datetime | None = None) -> None:
        """Insert or update a series. With `due_at`, the job visits it at that time."""
        document = to_document(series)
        if due_at is not None:
            document["dueAt"] = due_at
            mongo.after_commit(self.poller.wake)
        update = merge_update(series, document)
        await self._rows.update_one(
            {"_id": series.id}, update, upsert=True, session=mongo.session()
        )

    async def remove(self, series_id: str) -> None:
        """Delete a series."""
        await self._rows.delete_one({"_id": series_id}, session=mongo.session())

    async def claim(self, now: datetime, until: datetime) -> str | None:
        """Return the ID of a series that is due, and keep other replicas from it for a while."""
        row = await self._rows.find_one_and_update(
            {"dueAt": {"$lte": now}}, {"$set": {"dueAt": until}}, {"_id": 1}, sort=[("dueAt", 1)]
        )
        return None if row is None else str(row["_id"])

    async def release(self, series_id: str, until: datetime, due_at: datetime | None) -> None:
        """Set the next visit of a claimed series, unless a change has made it due again."""
        change = {"$set": {"dueAt": due_at}} if due_at else {"$unset": {"dueAt": ""}}
        await self._rows.update_one({"_id": series_id, "dueAt": until}, change)

    async def count_running(self, creator_id: str) -> int:
        """Count an organization's series that the job still visits."""
        query = {"creatorId": creator_id, "dueAt": {"$exists": True}}
        return await self._rows.count_documents(query, session=mongo.session())

    async def page(self, creator_id: str, window: Window) -> Page[Series]:
        """Return a page of an organization's series, newest first."""
        rows = self._rows.find({"creatorId": creator_id}).sort("createdAt", DESCENDING)
        rows = rows.skip(window.offset).limit(window.limit + 1)
        return page_from_lookahead([from_document(row, Series) async for row in rows], window)

    async def iterate(self, creator_id: str | None = None) -> AsyncIterator[Series]:
        """Yield an organization's series, or else all series."""
        query = {} if creator_id is None else {"creatorId": creator_id}
        async for row in self._rows.find(query, session=mongo.session()):
            yield from_document(row, Series)

    async def clear_manager(self, user_id: str) -> None:
        """Anonymize a user who manages series, as far as the write budget allows."""
        change = {"$set": {"managedBy": DELETED_USER_ID}}
        await mongo.update_within_budget(self._rows, {"managedBy": user_id}, change)

    async def upcoming_nights(self, series_id: str, now: datetime) -> Sequence[Event]:
        """Return the nights that have not ended, including drafts without a date, in order."""
        query = {"$or": [{"endsAt": {"$gt": now}}, {"endsAt": None}], **filters.NOT_ARCHIVED}
        # The rule can add nights after dates that were added by hand have reached the limit.
        return await self._nights(series_id, query, [("date", 1)], 2 * MAX_UPCOMING)

    async def latest_published_night(
        self, series_id: str, visibility: Visibility, *, unlisted: bool = False
    ) -> Event | None:
        """Return the last public night. With `unlisted`, it can be unlisted."""
        published = {"status": {"$ne": Status.DRAFT.value}} if unlisted else filters.PUBLIC
        query = filters.all_of([published, filters.NOT_ARCHIVED, filters.not_hidden(visibility)])
        return next(iter(await self._nights(series_id, query, [("endsAt", -1)], 1)), None)

    async def latest_regular_night(self, series_id: str) -> Event | None:
        """Return the last night whose co-hosts were not edited."""
        query = {"occurrence.edited": {"$ne": Field.CO_HOSTS.value}}
        return next(iter(await self._nights(series_id, query, [("endsAt", -1)], 1)), None)

    async def _nights(
        self, series_id: str, query: Document, order: list[tuple[str, int]], limit: int
    ) -> Sequence[Event]:
        query = {"occurrence.seriesId": series_id, **query}
        rows = self._events.find(query, EVENT_PROJECTION, session=mongo.session())
        return [documents.event(row) async for row in rows.sort(order).limit(limit)]


class MongoPublications:
    """Finds the drafts whose scheduled publication is due."""

    def __init__(self, database: Mongo) -> None:
        self._events = database[EVENTS]
        self.poller = Poller(self._next_due)

    def wake_after_commit(self, event: Event) -> None:
        """Make the job notice a draft's publication without waiting for its next poll."""
        if event.publication and event.publication.due_at:
            mongo.after_commit(partial(self.poller.wake, event.publication.due_at))

    async def claim(self, now: datetime, until: datetime) -> str | None:
        """Return the ID of a due draft. If the attempt does not finish, it repeats at `until`."""
        row = await self._events.find_one_and_update(
            {"publication.dueAt": {"$lte": now}},
            {"$set": {"publication.dueAt": until}},
            {"_id": 1},
            sort=[("publication.dueAt", 1), ("date", 1)],
        )
        return None if row is None else str(row["_id"])

    async def _next_due(self) -> datetime | None:
        query = {"publication.dueAt": {"$gt": EARLIEST}}
        row = await self._events.find_one(
            query, ["publication.dueAt"], sort=[("publication.dueAt", 1)]
        )
        return row["publication"]["dueAt"] if row else None

    async def clear_scheduler(self, user_id: str) -> None:
        """Anonymize a user who scheduled publications, as far as the write budget allows."""
        await mongo.update_within_budget(
            self._events,
            {"publication.scheduledBy": user_id},
            {"$set": {"publication.scheduledBy": DELETED_USER_ID}},
            write_budget.LARGE_ROW,
        )
