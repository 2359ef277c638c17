"""The base class of the routes under ``/admin``."""

from litestar import Controller

from services.kit.http.api_docs.openapi import ADMIN_TAG
from services.kit.http.app import BEARER, administrators_only, reject_unknown_parameters


class AdminController(Controller):
    """Routes that only administrators with a second factor can call."""

    path = "/admin"
    tags = (ADMIN_TAG,)
    security = BEARER
    guards = (administrators_only, reject_unknown_parameters)
