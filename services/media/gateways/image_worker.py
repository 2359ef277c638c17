"""Sandboxed process that decodes images: ``python -m services.media.gateways.image_worker``.

If an untrusted image hangs or crashes a decoder, only the current task fails. The worker reads
tasks from stdin, writes outcomes to stdout, and exits when stdin is closed.
"""

import os
import resource
import sys
import warnings
from typing import BinaryIO

import msgspec
from PIL import AvifImagePlugin, Image

from services.contracts.errors import InvalidError
from services.media import domain
from services.media.gateways import image_processing
from services.media.gateways.worker_protocol import (
    LENGTH_BYTES,
    Outcome,
    Rejected,
    SanitizeTask,
    Task,
)

MEMORY_BYTES = 1_200_000_000
NICE_LEVEL = 5
*_FIRST, _LAST = sorted(domain.FORMATS)
INVALID_IMAGE_MESSAGE = f"file: expected an {', '.join(_FIRST)} or {_LAST} picture"


def run_task(task: Task) -> Outcome:
    """Run a task, and convert any error to a `Rejected` outcome."""
    try:
        if isinstance(task, SanitizeTask):
            return image_processing.sanitize(task.content)
        return image_processing.resize(task.content, task.width, task.encoding)
    except InvalidError as error:
        return Rejected(error.message)
    except (Image.DecompressionBombError, Image.DecompressionBombWarning):
        return Rejected(f"file: at most {domain.MAX_PIXELS} pixels")
    except MemoryError:
        return Rejected("file: takes too much memory to be read")
    except Exception:  # noqa: BLE001 - decoders raise many exception types on corrupt input
        return Rejected(INVALID_IMAGE_MESSAGE)


def serve(inbound: BinaryIO, outbound: BinaryIO) -> None:
    """Run tasks until the input stream is closed."""
    decoder = msgspec.msgpack.Decoder(Task)
    while length := inbound.read(LENGTH_BYTES):
        response = msgspec.msgpack.encode(
            run_task(decoder.decode(inbound.read(int.from_bytes(length, "big"))))
        )
        outbound.write(len(response).to_bytes(LENGTH_BYTES, "big") + response)
        outbound.flush()


def confine() -> None:
    """Apply irreversible resource limits, so that this process cannot open files or sockets.

    Imports fail afterwards, so Pillow's plugins are loaded first.
    """
    Image.init()
    resource.setrlimit(resource.RLIMIT_AS, (MEMORY_BYTES, MEMORY_BYTES))
    for limit in (resource.RLIMIT_CORE, resource.RLIMIT_NOFILE, resource.RLIMIT_NPROC):
        resource.setrlimit(limit, (0, 0))
    os.nice(NICE_LEVEL)


def main() -> None:
    """Sandbox this process and run the tasks that arrive on stdin."""
    confine()
    # Pillow warns about corrupt metadata, which is discarded anyway.
    warnings.simplefilter("ignore", UserWarning)
    warnings.simplefilter("error", Image.DecompressionBombWarning)
    Image.MAX_IMAGE_PIXELS = domain.MAX_PIXELS
    AvifImagePlugin.DEFAULT_MAX_THREADS = 1
    serve(sys.stdin.buffer, sys.stdout.buffer)


if __name__ == "__main__":
    main()
