"""Derives contact IDs, and signs unsubscribe links and checkboxes."""

from collections.abc import Callable
from functools import partial

import msgspec

from services.contracts.addresses import canonical, mailbox
from services.contracts.errors import InvalidError, NotFoundError
from services.kit.http.cursors import Cursors
from services.ticketing.audience.domain.contacts import ID_LENGTH, MAILBOX_END, ORGANIZATION_END
from services.ticketing.core.domain.consent import ConsentRequest

UNSUBSCRIBE = b"unsubscribe"
CONSENT_REQUEST = b"consent-request"


class AudienceKeys:
    """Uses a key that survives a rotation and a restore (ADR 126). No token opens any data.

    Args:
        digest: returns the keyed hash of a purpose and a value.
        url: the public URL of the ticketing service.
    """

    def __init__(self, digest: Callable[[str, str], str], url: str) -> None:
        self._digest = digest
        self._url = url
        self._signer = Cursors(partial(digest, "audience", "tokens"))

    def id_prefix(self, organization_id: str) -> str:
        """Return the start of all contact IDs of an organization."""
        return self._digest("audience organization", organization_id)[:ORGANIZATION_END]

    def contact_id(self, organization_id: str, email: str) -> str:
        """Return the ID of an address in an organization's audience, however it is spelled."""
        of_mailbox = self._digest("audience mailbox", f"{organization_id} {mailbox(email)}")
        of_address = self._digest("audience address", f"{organization_id} {canonical(email)}")
        return (
            self.id_prefix(organization_id)
            + of_mailbox[ORGANIZATION_END:MAILBOX_END]
            + of_address[: ID_LENGTH - MAILBOX_END]
        )

    def belongs_to(self, contact_id: str, organization_id: str) -> bool:
        """Return whether an ID can be that of an organization's contact, even an erased one."""
        is_well_formed = len(contact_id) == ID_LENGTH and contact_id.isalnum()
        return is_well_formed and contact_id.startswith(self.id_prefix(organization_id))

    def unsubscribe_url(self, contact_id: str, language: str) -> str:
        """Return a contact's unsubscribe URL. It contains no address, and never expires."""
        token = self._signer.encode(UNSUBSCRIBE, f"{language} {contact_id}".encode())
        return f"{self._url}/unsubscribe/{token}"

    def open_unsubscribe_token(self, token: str) -> tuple[str, str]:
        """Return the contact ID and the language in a token, or raise `NotFoundError`."""
        try:
            language, _, contact_id = (
                self._signer.decode(UNSUBSCRIBE, token).decode().partition(" ")
            )
        except InvalidError as error:
            raise NotFoundError("no such subscription") from error
        return contact_id, language

    def request_token(self, request: ConsentRequest) -> str:
        """Return the token with which a buyer accepts exactly this wording."""
        return self._signer.encode(CONSENT_REQUEST, msgspec.json.encode(request))

    def open_request_token(self, token: str) -> ConsentRequest:
        """Return the checkbox of a token, or raise `InvalidError`."""
        try:
            content = self._signer.decode(CONSENT_REQUEST, token)
        except InvalidError as error:
            message = "optIns: expected the tokens of listConsentRequests"
            raise InvalidError(message, field="optIns") from error
        return msgspec.json.decode(content, type=ConsentRequest)
