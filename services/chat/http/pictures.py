"""The pictures of messages on the wire."""

from litestar import Controller, Response, get, put
from litestar.di import NamedDependency
from litestar.openapi.datastructures import ResponseSpec
from litestar.params import FromPath, MultipartBody

from services.chat.application.pictures import PictureUseCases
from services.chat.http import schemas
from services.chat.http.schemas import PictureForm, SentMessage
from services.contracts.pictures import MAX_PICTURE_BYTES
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import BEARER, Caller, check_names
from services.kit.http.multipart import file_limit

# More than a picture, so that one that is too large is refused by its field.
FORM_BYTES = MAX_PICTURE_BYTES + 1_500_000
CONTENT = {200: ResponseSpec(data_container=bytes, media_type="image/*", generate_examples=False)}
Pictures = NamedDependency[PictureUseCases]


class PictureController(Controller):
    """The picture of a message."""

    path = (
        "/users/{user_id:str}/conversations/{conversation_id:str}/messages/{message_id:str}/picture"
    )
    tags = ("conversations",)
    guards = (check_names,)
    security = BEARER

    @put(
        "/",
        request_max_body_size=FORM_BYTES,
        opt=file_limit(MAX_PICTURE_BYTES),
        responses=documented(400, 401, 403, 404, 409, 413, 503),
        summary="Add a picture to a message",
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
        """Store the form's ``picture`` with one's message, within 15 minutes."""
        content = await data.picture.read()
        stored = await pictures.attach(caller, user_id, conversation_id, message_id, content)
        return schemas.sent(stored)

    @get(
        "/",
        responses=documented(400, 401, 403, 404, 503) | CONTENT,
        summary="The picture of a message",
    )
    async def open(
        self,
        user_id: FromPath[str],
        conversation_id: FromPath[str],
        message_id: FromPath[str],
        caller: Caller,
        pictures: Pictures,
    ) -> Response[bytes]:
        """Return it to one of the two who write; nobody else sees it anywhere."""
        found = await pictures.open(caller, user_id, conversation_id, message_id)
        headers = {"Content-Security-Policy": "default-src 'none'"}
        return Response(found.content, headers=headers, media_type=found.media_type)
