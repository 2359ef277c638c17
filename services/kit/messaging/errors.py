"""Exceptions shared by message consumers and the inbox."""


class DuplicateMessageError(Exception):
    """Messages were already processed. The arguments are their IDs."""
