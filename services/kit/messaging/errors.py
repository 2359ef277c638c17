"""Exceptions shared by message consumers and the inbox."""


class DuplicateMessageError(Exception):
    """A message with the same ID has already been processed."""
