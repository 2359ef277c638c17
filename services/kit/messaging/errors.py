"""Exceptions shared by message consumers and the inbox."""

from collections.abc import Sequence


class DuplicateMessageError(Exception):
    """The messages with these IDs were already processed."""

    def __init__(self, message_ids: Sequence[str]) -> None:
        super().__init__(", ".join(message_ids))
        self.message_ids = message_ids
