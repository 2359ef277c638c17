"""Routes for the picture attachments of chat messages."""

from litestar import Controller, Response, get, put
from litestar.di import NamedDependency
from litestar.openapi.datastructures import ResponseSpec
from litestar.params import FromPath, MultipartBody

from services.chat.application.pictures import PictureUseCases
from services.chat.http import schemas
from services.chat.http.schemas import PictureForm, SentMessage
from services.contracts.pictures import MAX_PICTURE_BYTES
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, reject_unknown_parameters
from services.kit.http.multipart import file_limit

# The form limit exceeds the picture limit, so that an oversized picture gets a field error.
FORM_BYTES = MAX_PICTURE_BYTES + 1_500_000
CONTENT = {200: ResponseSpec(data_container=bytes, media_type="image/*", generate_examples=False)}
Pictures = NamedDependency[PictureUseCases]


class PictureController(Controller):
    """Uploads and serves the picture of a message."""

    path = (
        "/users/{user_id:str}/conversations/{conversation_id:str}/messages/{message_id:str}/picture"
    )
    tags = ("conversations",)
    guards = (reject_unknown_parameters,)
    security = BEARER

    @put(
        "/",
        request_max_body_size=FORM_BYTES,
        opt=file_limit(MAX_PICTURE_BYTES),
        responses=documented(400, 401, 403, 404, 409, 413, 503, codes={409: ["picture-exists"]}),
        operation_id="attachMessagePicture",
        summary="Attach a picture to a message",
    )
    async def attach(
        self,
        user_id: FromPath[str],
        conversation_id: FromPath[str],
        message_id: FromPath[str],
        caller: Caller,
        pictures: Pictures,
        data: MultipartBody[PictureForm],
    ) -> SentMessage:
        """Add a picture to the caller's message, within 15 minutes of sending."""
        content = await data.picture.read()
        stored = await pictures.attach(caller, user_id, conversation_id, message_id, content)
        return schemas.sent(stored)

    @get(
        "/",
        responses=documented(400, 401, 403, 404, 503) | CONTENT,
        operation_id="getMessagePicture",
        summary="Get a message's picture",
    )
    async def open(
        self,
        user_id: FromPath[str],
        conversation_id: FromPath[str],
        message_id: FromPath[str],
        caller: Caller,
        pictures: Pictures,
    ) -> Response[bytes]:
        """Return the picture. Only the conversation's two participants have access."""
        picture = await pictures.open(caller, user_id, conversation_id, message_id)
        headers = {"Content-Security-Policy": "default-src 'none'"}
        return Response(picture.content, headers=headers, media_type=picture.media_type)
