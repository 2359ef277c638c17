"""A minimal OTLP/HTTP receiver that records trace spans for tests."""

import asyncio
import gzip
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Any

from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest


@dataclass(frozen=True)
class RecordedSpan:
    """A span that the test collector received."""

    service: str
    name: str
    kind: str
    trace: str
    id: str
    parent: str
    attributes: dict[str, Any]
    failed: bool


KINDS = ("", "internal", "server", "client", "producer", "consumer")


@dataclass
class Collector:
    """Handles OTLP/HTTP export requests and stores their spans."""

    url: str = ""
    spans: list[RecordedSpan] = field(default_factory=list)

    def of(self, trace: str) -> list[RecordedSpan]:
        return [span for span in self.spans if span.trace == trace]

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while head := await reader.readuntil(b"\r\n\r\n"):
                headers = dict(
                    line.lower().split(": ", 1) for line in head.decode().split("\r\n")[1:] if line
                )
                body = await reader.readexactly(int(headers["content-length"]))
                assert head.startswith(b"POST /v1/traces "), head
                assert headers["content-type"] == "application/x-protobuf"
                is_gzipped = headers.get("content-encoding") == "gzip"
                self.spans += _read(gzip.decompress(body) if is_gzipped else body)
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
                await writer.drain()
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()


@asynccontextmanager
async def collecting() -> AsyncIterator[Collector]:
    collector = Collector()
    server = await asyncio.start_server(collector.serve, "127.0.0.1", 0)
    collector.url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
    async with server:
        yield collector
        server.close()


def _read(body: bytes) -> list[RecordedSpan]:
    request = ExportTraceServiceRequest.FromString(body)
    return [
        RecordedSpan(
            service=_attributes(resource.resource)["service.name"],
            name=span.name,
            kind=KINDS[span.kind],
            trace=span.trace_id.hex(),
            id=span.span_id.hex(),
            parent=span.parent_span_id.hex(),
            attributes=_attributes(span),
            failed=span.status.code == 2,
        )
        for resource in request.resource_spans
        for scope in resource.scope_spans
        for span in scope.spans
    ]


def _attributes(message: Any) -> dict[str, Any]:
    return {
        attribute.key: getattr(attribute.value, attribute.value.WhichOneof("value"))
        for attribute in message.attributes
    }
