"""HTTP routes for the page that the link in a security notice opens."""

from typing import Annotated

from litestar import Controller, post
from litestar.di import NamedDependency
from litestar.params import FromPath, JSONBody

from services.kit.http.api_docs.openapi import documented
from services.kit.http.schemas import Input, Timestamp, View, about
from services.kit.runtime.clock import instant_text
from services.users.application.security.notices import NoticeText, SecurityNotices


class NoticeTokenInput(Input, frozen=True):
    """The secret from the link in a security notice."""

    token: Annotated[str, about("The fragment of the link.", "5f0c1d2e3a4b5c6d7e8f90a1b2c3d4e5")]


class SecurityNoticeView(View, frozen=True, kw_only=True):
    """A sensitive change to an account, described in the recipient's language."""

    subject: Annotated[str, about("Heading of the notice.")]
    body: Annotated[str, about("What has happened, as plain text.")]
    accepts_objection: Annotated[bool, about("Whether a recipient can still object.")]
    objected_at: Annotated[Timestamp | None, about("Time of the objection, if any.")] = None


class SecurityNoticeController(Controller):
    """Routes that need no sign-in, because an attacker may have locked the recipient out."""

    path = "/security-notices/{notice_id:str}"
    tags = ("security",)

    @post(
        "/status",
        status_code=200,
        responses=documented(400, 404),
        operation_id="getSecurityNotice",
        summary="Get a security notice",
    )
    async def status(
        self,
        notice_id: FromPath[str],
        data: JSONBody[NoticeTokenInput],
        security_notices: NamedDependency[SecurityNotices],
    ) -> SecurityNoticeView:
        """Return a notice to the holder of its link. The body keeps the token out of logs."""
        return _view(await security_notices.read(notice_id, data.token))

    @post(
        "/objection",
        status_code=200,
        responses=documented(400, 404, codes={409: ["objection-closed"]}),
        operation_id="objectToSecurityNotice",
        summary="Object to a sensitive change",
    )
    async def object(
        self,
        notice_id: FromPath[str],
        data: JSONBody[NoticeTokenInput],
        security_notices: NamedDependency[SecurityNotices],
    ) -> SecurityNoticeView:
        """Cancel the change, and end the sessions of the account that made it. Idempotent."""
        return _view(await security_notices.object(notice_id, data.token))


def _view(text: NoticeText) -> SecurityNoticeView:
    objected_at = text.notice.objected_at
    return SecurityNoticeView(
        subject=text.subject,
        body=text.body,
        accepts_objection=text.accepts_objection,
        objected_at=instant_text(objected_at) if objected_at else None,
    )
