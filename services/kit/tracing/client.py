"""An HTTP client whose calls are part of the trace around them."""

import ssl
from typing import Any

import httpx

from services.kit.tracing.tracer import Tracer


class TracedClient(httpx.AsyncClient):
    """Records its calls and hands the trace on to whom it calls."""

    def __init__(self, tracer: Tracer, *, verify: ssl.SSLContext) -> None:
        super().__init__(verify=verify)
        self._tracer = tracer

    async def send(self, request: httpx.Request, **options: Any) -> httpx.Response:
        """Send a request as httpx does."""
        url = request.url
        place = url.host, url.port or {"https": 443}.get(url.scheme, 80), url.path
        with self._tracer.call(request.method, *place) as headers:
            request.headers.update(headers)
            response = await super().send(request, **options)
            self._tracer.record_response(response.status_code)
            return response
