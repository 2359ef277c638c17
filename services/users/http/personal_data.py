"""HTTP routes for data exports, deletion receipts and the internal email recipient lookup."""

from litestar import Controller, get
from litestar.di import NamedDependency
from litestar.openapi.datastructures import ResponseSpec
from litestar.params import FromPath
from litestar.response import Response, Stream

from services.contracts import contact
from services.contracts.branding import active_branding
from services.contracts.contact import Contact
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, AnyRequest, Caller
from services.kit.http.download_links import Download
from services.kit.http.personal_data import check_service
from services.users.application.exports import Exports
from services.users.application.mail_recipients import Contacts
from services.users.application.receipts import Receipts
from services.users.http.schemas import ReceiptView, receipt_view

ZIP = "application/zip"
PRIVATE = {"Cache-Control": "no-store"}
ARCHIVE = {200: ResponseSpec(data_container=bytes, media_type=ZIP, generate_examples=False)}


@get(contact.PATH.replace("}", ":str}"), include_in_schema=False, security=BEARER)
async def get_contact(
    request: AnyRequest, user_id: FromPath[str], caller: Caller, contacts: NamedDependency[Contacts]
) -> Contact:
    """Return a user's email address and language. Requires a service token."""
    check_service(request, caller)
    return await contacts.get(user_id)


class PrivacyController(Controller):
    """Routes for personal data exports and deletion receipts."""

    path = "/"
    tags = ("privacy",)

    @Download(needs_step_up=True)
    @get(
        "/{user_id:str}/export",
        security=BEARER,
        responses=documented(
            401, 404, 429, codes={403: ["step-up-required"], 503: ["export-too-large"]}
        )
        | ARCHIVE,
        operation_id="exportPersonalData",
        summary="Export personal data",
    )
    async def export(
        self, user_id: FromPath[str], caller: Caller, exports: NamedDependency[Exports]
    ) -> Stream:
        """Download the caller's data from all services as a ZIP file. Returns 503 if any fails."""
        caller.check_self(user_id)
        caller.check_step_up()
        archive = await exports.create_archive(caller, user_id)
        file_name = f"{active_branding().ascii_name.lower()}-export.zip"
        headers = {
            **PRIVATE,
            "Content-Disposition": f'attachment; filename="{file_name}"',
            "Content-Length": str(archive.size),
        }
        return Stream(archive.content(), headers=headers, media_type=ZIP)

    @get(
        "/receipts/{receipt_id:str}",
        responses=documented(404, 503),
        operation_id="getDeletionReceipt",
        summary="Get an account deletion receipt",
    )
    async def receipt(
        self, receipt_id: FromPath[str], receipts: NamedDependency[Receipts]
    ) -> Response[ReceiptView]:
        """List the data that each service erased or retained. No authentication is required."""
        return Response(receipt_view(await receipts.get(receipt_id)), headers=PRIVATE)
