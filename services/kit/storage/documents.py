"""Converts msgspec structs to and from MongoDB documents (ADR 26).

Documents use the struct's encoded field names, with ``id`` stored as ``_id``. Extra document
fields, such as search keys, are ignored when reading.
"""

from datetime import datetime
from typing import TypeVar

import msgspec

from services.kit.storage.mongo import Document

T = TypeVar("T", bound=msgspec.Struct)


def to_document(aggregate: msgspec.Struct) -> Document:
    """Convert a struct to a MongoDB document."""
    fields = msgspec.to_builtins(aggregate, builtin_types=(datetime,))
    return {"_id": fields.pop("id"), **fields}


def from_document(document: Document, kind: type[T]) -> T:
    """Convert a MongoDB document to a struct of the given type.

    Raises:
        msgspec.ValidationError: A field is missing or has the wrong type.
    """
    return msgspec.convert({**document, "id": document["_id"]}, kind)
