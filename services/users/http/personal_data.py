"""What people may ask about their own data, and the little that other services may."""

from litestar import Controller, get
from litestar.di import NamedDependency
from litestar.openapi.datastructures import ResponseSpec
from litestar.params import FromPath
from litestar.response import Response, Stream

from services.contracts import contact
from services.contracts.contact import Contact
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, AnyRequest, Caller
from services.kit.http.error_responses import exception_handler, problem
from services.kit.http.personal_data import check_service
from services.users.application.exports import Exports
from services.users.application.mail_recipients import Contacts
from services.users.application.receipts import Receipts
from services.users.http.schemas import ReceiptView, receipt_view

ZIP = "application/zip"
FILE_NAME = "eventonight-export.zip"
PRIVATE = {"Cache-Control": "no-store"}
ARCHIVE = {200: ResponseSpec(data_container=bytes, media_type=ZIP, generate_examples=False)}


@get(contact.PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def contact_of(
    request: AnyRequest, user_id: FromPath[str], caller: Caller, contacts: NamedDependency[Contacts]
) -> Contact:
    """Return where a user can be written to, to other services only."""
    check_service(request, caller)
    return await contacts.get(user_id)


class PrivacyController(Controller):
    """Copies and receipts."""

    path = "/"
    tags = ("privacy",)
    exception_handlers = {Exception: exception_handler(problem)}  # noqa: RUF012 - as the framework reads it

    @get(
        "/{user_id:str}/export",
        security=BEARER,
        responses=documented(401, 403, 404, 429, 503, problem=True) | ARCHIVE,
        summary="Everything that is kept of a person, as a zip file",
    )
    async def export(
        self, user_id: FromPath[str], caller: Caller, exports: NamedDependency[Exports]
    ) -> Stream:
        """Return it to its owner, from every service, whole; 503 where one does not answer."""
        archive = await exports.make(caller, user_id)
        headers = {
            **PRIVATE,
            "Content-Disposition": f'attachment; filename="{FILE_NAME}"',
            "Content-Length": str(archive.size),
        }
        return Stream(archive.content(), headers=headers, media_type=ZIP)

    @get(
        "/receipts/{receipt_id:str}",
        responses=documented(404, 503, problem=True),
        summary="What was removed and kept when an account was deleted",
    )
    async def receipt(
        self, receipt_id: FromPath[str], receipts: NamedDependency[Receipts]
    ) -> Response[ReceiptView]:
        """Return the receipt that the deletion's `Location` named; it needs no account."""
        return Response(receipt_view(await receipts.get(receipt_id)), headers=PRIVATE)
