"""The services as they were before any read was kept, for bars that are stated against those."""

import functools
import io
import subprocess
import tarfile
from pathlib import Path
from typing import Final

from benchmarks import ROOT

COMMIT: Final = "63fd7c0b"
# What its Keycloak was started with.
JAVA_OPTIONS: Final = "-XX:TieredStopAtLevel=1"


@functools.cache
def home() -> Path:
    """Return the folder in which ``python -m services`` runs those; they use today's packages.

    Raises:
        subprocess.CalledProcessError: the clone has not that much of the history.
    """
    folder = ROOT / ".cache" / "benchmarks" / COMMIT
    words = ("git", "archive", COMMIT, "services")
    packed = subprocess.check_output(words, cwd=ROOT, timeout=60)  # noqa: S603 - constants
    with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
        archive.extractall(folder)  # noqa: S202 - our own history
    return folder
