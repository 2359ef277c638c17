"""Container images of the counterparts, built locally and loaded into the kind cluster."""

import os
import shutil
import tempfile
from pathlib import Path

from e2e.cluster import Cluster, run
from local import go
from local.versions import RUNTIMES

BUILD_SECONDS = 900


def debian_base() -> str:
    """Return a Debian image, for a program that needs a shell or packages."""
    return os.environ.get("BASE_IMAGE") or RUNTIMES["python"].image


def load_program(
    cluster: Cluster, name: str, *, base: str = "scratch", steps: str = "", version: str = "dev"
) -> str:
    """Put a program of `local.go.BUILDS` into an image on every node, and return the image's tag.

    Args:
        cluster: A kind cluster.
        name: The program, which becomes `/usr/local/bin/<name>` and the entry point.
        base: The base image.
        steps: Dockerfile instructions that run before the program is added.
        version: The part of the tag after the colon.
    """
    tag = f"counterpart/{name}:{version}"
    with tempfile.TemporaryDirectory() as context:
        shutil.copy(go.program(name), context)
        path = f"/usr/local/bin/{name}"
        dockerfile = f'FROM {base}\n{steps}\nCOPY {name} {path}\nENTRYPOINT ["{path}"]\n'
        Path(context, "Dockerfile").write_text(dockerfile)
        run(["docker", "build", "--network=host", f"--tag={tag}", context], seconds=BUILD_SECONDS)
    kind_name = cluster.context.removeprefix("kind-")
    run(["kind", "load", "docker-image", f"--name={kind_name}", tag], seconds=BUILD_SECONDS)
    return tag
