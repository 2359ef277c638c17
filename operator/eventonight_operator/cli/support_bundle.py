"""Writes the support bundle: manifests, events and logs with all credentials redacted."""

import base64
import io
import json
import re
import tarfile
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

HIDDEN = "(hidden)"
# Usernames and very short values are not redacted, because they also occur in ordinary text.
PUBLIC_KEYS = frozenset({"username", "clientId"})
MIN_CHARACTERS = 4
# An injected sidecar may have a password in a URL that does not come from any Secret.
USER_INFO = re.compile(r"(?<=://)[^\s/?#\"']+(?=@)")
# Match the values of environment variables such as API_KEY in YAML (multi-line too) and JSON.
_SECRET_NAME = r"(?i:\w*(?:key|password|secret|token))"  # noqa: S105 - Not a secret.
SECRET_VARIABLES = (
    re.compile(rf"(- name: {_SECRET_NAME}\n( *)value: ).+(?:\n+\2 .*)*"),
    re.compile(rf'("name": ?"{_SECRET_NAME}",\s*"value": ?")(?:[^"\\]|\\.)*'),
)

Document = dict[str, Any]


def write(path: Path, files: Mapping[str, str], secrets: list[Document]) -> None:
    """Write a tar.gz archive of text files with all Secret values redacted.

    Args:
        path: Path of the archive.
        files: File contents by file name.
        secrets: Kubernetes Secrets to redact. The archive lists only their names and keys.
    """
    hidden = values(secrets)
    keys_by_secret = {
        secret["metadata"]["name"]: sorted(secret.get("data") or {}) for secret in secrets
    }
    content = {**files, "secrets.json": json.dumps(keys_by_secret, indent=1)}
    with tarfile.open(path, "w:gz") as bundle:
        for name, text in sorted(content.items()):
            data = redacted(text, hidden).encode()
            entry = tarfile.TarInfo(f"eventonight-report/{name}")
            entry.size = len(data)
            entry.mtime = int(time.time())
            bundle.addfile(entry, io.BytesIO(data))
    path.chmod(0o600)


def values(secrets: list[Document]) -> list[str]:
    """Return the Secret values to redact, both decoded and in base64, longest first.

    Usernames, client IDs and values shorter than `MIN_CHARACTERS` are left out.
    """
    sensitive = set()
    for secret in secrets:
        for key, encoded in (secret.get("data") or {}).items():
            if key not in PUBLIC_KEYS:
                plain = base64.b64decode(encoded).decode(errors="replace")
                sensitive |= {plain, plain.strip(), encoded}
    return sorted(
        (value for value in sensitive if len(value) >= MIN_CHARACTERS), key=len, reverse=True
    )


def redacted(text: str, hidden: list[str]) -> str:
    """Redact the given values, credentials in URLs, and variables named like API_KEY."""
    for value in hidden:
        text = text.replace(value, HIDDEN)
    for variable in SECRET_VARIABLES:
        text = variable.sub(rf"\1{HIDDEN}", text)
    return USER_INFO.sub(HIDDEN, text)
