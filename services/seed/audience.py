"""Imports the mailing list of the showcase organization."""

from services.seed.api import Api, Session
from services.seed.demo_accounts import MEMBERS

OTHER_ADDRESSES = ("sara.monti@example.com", "omar.haddad@example.com", "maya.riva@example.com")


async def import_subscribers(api: Api, organizer: Session) -> None:
    """Import most members and a few other people. A repeat does not undo an unsubscription.

    The members cannot subscribe at checkout, because their addresses are not verified.
    """
    emails = [*(account.email for account in MEMBERS[:-2]), *OTHER_ADDRESSES]
    body = {
        "text": "\n".join(emails),
        "hasConsent": True,
        "origin": "Sign-up form at the bar, last summer",
        "language": "en",
    }
    path = f"ticketing/organizations/{organizer.id}/audience/imports"
    await api.call("POST", path, json=body, headers=organizer.headers, expected={200})
