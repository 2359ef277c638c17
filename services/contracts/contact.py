"""The users service's internal endpoint for looking up a user's email address."""

import msgspec

PATH = "/internal/people/{user_id}/contact"


class Contact(msgspec.Struct, frozen=True, rename="camel"):
    """A user's email address, its verification status, and the user's preferred language."""

    email: str
    is_verified: bool
    language: str
