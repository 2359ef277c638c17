"""The MongoDB repository of the browsers behind sessions, and of sign-ins on Keycloak's form."""

import hashlib
from collections.abc import AsyncIterator, Mapping, Sequence
from datetime import timedelta

from pymongo import IndexModel, ReturnDocument

from services.contracts.personal_data import ExportLine, Item, Section
from services.kit.runtime.clock import utc_now
from services.kit.storage.documents import from_document
from services.kit.storage.mongo import Indexes, Mongo
from services.users.application.security.models import SignInForm

BROWSERS = "session_browsers"
FORMS = "sign_in_forms"
# Sessions last ten days by default. A longer one is listed without its browser.
BROWSER_RETENTION = timedelta(days=30)
FORM_RETENTION = timedelta(days=7)

SIGN_IN_INDEXES: Indexes = {
    BROWSERS: [IndexModel("userId"), IndexModel("expiresAt", expireAfterSeconds=0)],
    FORMS: [IndexModel("accounts"), IndexModel("expiresAt", expireAfterSeconds=0)],
}


class MongoSignInRecords:
    """Implements `SignInRecords`, `SecurityData` and `SecurityExport`."""

    def __init__(self, database: Mongo) -> None:
        self._browsers = database[BROWSERS]
        self._forms = database[FORMS]

    async def set_user_agent(self, session_id: str, user_id: str, user_agent: str) -> None:
        """Record the User-Agent with which a session was opened."""
        expires_at = utc_now() + BROWSER_RETENTION
        fields = {"userId": user_id, "userAgent": user_agent, "expiresAt": expires_at}
        await self._browsers.update_one({"_id": session_id}, {"$set": fields}, upsert=True)

    async def user_agents(self, session_ids: Sequence[str]) -> Mapping[str, str]:
        """Return the known User-Agents by session ID."""
        rows = self._browsers.find({"_id": {"$in": list(session_ids)}})
        return {row["_id"]: row["userAgent"] async for row in rows}

    async def export(self, user_id: str) -> AsyncIterator[ExportLine]:
        """Yield the browsers with which a user has signed in, for the personal data export."""
        yield Section(name="browsers", about="The browsers with which you signed in recently.")
        for user_agent in await self._browsers.distinct("userAgent", {"userId": user_id}):
            yield Item({"userAgent": user_agent})

    async def add_submission(self, tab_id: str, accounts: Sequence[str]) -> SignInForm:
        """Count a submission that names these accounts, and return the tab's form."""
        row = await self._forms.find_one_and_update(
            {"_id": _form_id(tab_id)},
            {
                "$addToSet": {"accounts": {"$each": list(accounts)}},
                "$min": {"startedAt": utc_now()},
                "$inc": {"count": 1},
                "$set": {"expiresAt": utc_now() + FORM_RETENTION},
            },
            upsert=True,
            return_document=ReturnDocument.AFTER,
        )
        return from_document(row or {}, SignInForm)

    async def form(self, tab_id: str) -> SignInForm | None:
        """Return a tab's form, or ``None`` if it was never submitted."""
        row = await self._forms.find_one({"_id": _form_id(tab_id)})
        return from_document(row, SignInForm) if row else None

    async def erase(self, user_id: str) -> None:
        """Delete a user's browsers, and remove the user from the forms."""
        await self._browsers.delete_many({"userId": user_id})
        await self._forms.update_many({"accounts": user_id}, {"$pull": {"accounts": user_id}})


def _form_id(tab_id: str) -> str:
    """Hash the ID, whose length the client chooses."""
    return hashlib.sha256(tab_id.encode()).hexdigest()
