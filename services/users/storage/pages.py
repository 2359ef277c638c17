"""Reads one page of a MongoDB query."""

from typing import TypeVar

import msgspec
from pymongo.asynchronous.cursor import AsyncCursor

from services.kit.http.paging import Page, Window, page_from_lookahead
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Document

T = TypeVar("T", bound=msgspec.Struct)


async def read_page(rows: AsyncCursor[Document], kind: type[T], window: Window) -> Page[T]:
    """Return the requested window of a sorted query as structs."""
    documents = await rows.skip(window.offset).limit(window.limit + 1).to_list()
    return page_from_lookahead([from_document(row, kind) for row in documents], window)
