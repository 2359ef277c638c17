"""An HTTP client that records its requests in the current trace."""

import ssl
from typing import Any

import httpx

from services.kit.tracing.tracer import Tracer


class TracedClient(httpx.AsyncClient):
    """Records a span for each request and propagates the trace context in its headers."""

    def __init__(self, tracer: Tracer, *, verify: ssl.SSLContext) -> None:
        super().__init__(verify=verify)
        self._tracer = tracer

    async def send(self, request: httpx.Request, **options: Any) -> httpx.Response:
        """Send a request inside a client span."""
        url = request.url
        port = url.port or {"https": 443}.get(url.scheme, 80)
        with self._tracer.call(request.method, url.host, port, url.path) as headers:
            request.headers.update(headers)
            response = await super().send(request, **options)
            self._tracer.record_response(response.status_code)
            return response
