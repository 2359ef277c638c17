"""Reads release manifests from an OCI registry (OCI Distribution Specification 1.1).

The registry is not trusted. Only the signature of a manifest makes a release valid.
"""

import asyncio
import base64
import io
import re
import tarfile
import zlib
from http import HTTPStatus
from typing import Annotated

import httpx
import msgspec
from msgspec import Meta, Struct

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.secretstore import SecretStore, tls_context
from eventonight_operator.runtime import connection_errors, downloads
from eventonight_operator.spec import Spec
from eventonight_operator.spec.update import UpdateStatus
from eventonight_operator.update import releases, window
from eventonight_operator.update.releases import (
    CheckResult,
    RejectedError,
    SettingsError,
    SignedManifest,
)

REQUEST_SECONDS = 10.0
CHECK_SECONDS = 30.0
MAX_REDIRECTS = 5
PAGE_SIZE = 100
MAX_PAGES = 50
MAX_TAGS = PAGE_SIZE * MAX_PAGES
MAX_ARCHIVE_BYTES = 262_144
GZIP_MAGIC = b"\x1f\x8b"
FILES = ("release.json", "release.json.sigstore.json")
ACCEPT = (
    "application/vnd.oci.image.manifest.v1+json, "
    "application/vnd.docker.distribution.manifest.v2+json, */*"
)
DOCKER_HUB = {"docker.io": "registry-1.docker.io", "index.docker.io": "registry-1.docker.io"}


class RegistryError(Exception):
    """The registry did not return the requested content."""


class _NotFoundError(RegistryError):
    """The registry responded with 404."""


class _Tags(Struct):
    tags: list[str] | None = None


class _Layer(Struct):
    digest: Annotated[str, Meta(pattern=r"^sha256:[0-9a-f]{64}\Z")]


class _Manifest(Struct):
    layers: tuple[_Layer]


class _Token(Struct):
    token: str = ""
    access_token: str = ""


class _Login(Struct):
    auth: bytes = b""
    username: str = ""
    password: str = ""


class _DockerConfig(Struct):
    auths: dict[str, _Login] = {}


class Registry:
    """Client for the ``release`` repository below a registry prefix.

    Args:
        client: HTTP client.
        prefix: Registry host and path.
        login: Value of the Authorization header for Basic authentication, or empty.
        insecure: Whether to use plain HTTP.
    """

    def __init__(
        self, client: httpx.AsyncClient, prefix: str, login: str = "", *, insecure: bool = False
    ) -> None:
        self._client = client
        self._repository = f"{prefix}/release".partition("/")[2]
        self._url = f"{'http' if insecure else 'https'}://{_host(prefix)}/v2/{self._repository}"
        self._login = login
        self._insecure = insecure
        self._authorization = ""

    async def tags(self) -> list[str]:
        """Return all tags, following pagination."""
        tags: list[str] = []
        query = f"n={PAGE_SIZE}"
        for _ in range(MAX_PAGES):
            response, body = await self._get(f"tags/list?{query}")
            tags += msgspec.json.decode(body, type=_Tags).tags or []
            if len(tags) > MAX_TAGS:
                break
            if "next" not in response.links:
                return tags
            # Only the link's query is used, so that the token is never sent to another host.
            query = response.links["next"]["url"].partition("?")[2]
        raise RegistryError("the repository has too many tags")

    async def download(self, tag: str) -> SignedManifest:
        """Return the unverified files of a release.

        Raises:
            RejectedError: The tag does not hold a release.
        """
        try:
            _, body = await self._get(f"manifests/{tag}")
            (layer,) = msgspec.json.decode(body, type=_Manifest).layers
            _, archive = await self._get(f"blobs/{layer.digest}")
            return _extract(archive)
        except (
            _NotFoundError,
            downloads.TooLargeError,
            msgspec.DecodeError,
            tarfile.TarError,
            zlib.error,
            RecursionError,
            ValueError,
        ) as error:
            raise RejectedError(f"not a release artifact: {error}") from error

    async def _get(self, path: str) -> tuple[httpx.Response, bytes]:
        url = httpx.URL(f"{self._url}/{path}")
        response, body = await self._follow(url, self._authorization)
        # A challenge from the target of a redirect must not receive the registry's credentials.
        if response.status_code == HTTPStatus.UNAUTHORIZED and response.url.netloc == url.netloc:
            await self._authenticate(response.headers.get("www-authenticate", ""))
            response, body = await self._follow(url, self._authorization)
        if not response.is_success:
            kind = _NotFoundError if response.status_code == HTTPStatus.NOT_FOUND else RegistryError
            raise kind(f"GET {url.path} returned {response.status_code}")
        return response, body

    async def _authenticate(self, challenge: str) -> None:
        if not challenge.lower().startswith("bearer "):
            self._authorization = self._login
            return
        fields = dict(re.findall(r'(realm|service)="([^"]*)"', challenge))
        url = httpx.URL(fields.pop("realm", ""))
        query = {**fields, "scope": f"repository:{self._repository}:pull"}
        response, body = await self._follow(url.copy_merge_params(query), self._login)
        if not response.is_success:
            raise RegistryError(f"the token request returned {response.status_code}")
        token = msgspec.json.decode(body, type=_Token)
        self._authorization = f"Bearer {token.token or token.access_token}"

    async def _follow(self, url: httpx.URL, authorization: str) -> tuple[httpx.Response, bytes]:
        """Get a URL and follow redirects. HTTPX drops the credentials if the origin changes."""
        request = self._client.build_request("GET", url, headers={"Accept": ACCEPT})
        if authorization:
            request.headers["Authorization"] = authorization
        for _ in range(MAX_REDIRECTS):
            if request.url.scheme != "https" and not self._insecure:
                raise RegistryError("the registry refers to a URL without TLS")
            response, body = await downloads.send(self._client, request)
            if response.next_request is None:
                return response, body
            request = response.next_request
        raise RegistryError("too many redirects")


def _extract(layer: bytes) -> SignedManifest:
    if layer.startswith(GZIP_MAGIC):
        layer = zlib.decompressobj(zlib.MAX_WBITS | 16).decompress(layer, MAX_ARCHIVE_BYTES + 1)
    if len(layer) > MAX_ARCHIVE_BYTES:
        raise RejectedError(f"the layer has more than {MAX_ARCHIVE_BYTES} bytes")
    files = {}
    with tarfile.open(fileobj=io.BytesIO(layer), mode="r|") as archive:
        for member in archive:
            name = member.name.removeprefix("./")
            if name in FILES and member.isfile() and (file := archive.extractfile(member)):
                files[name] = file.read(MAX_ARCHIVE_BYTES)
    for name in FILES:
        if name not in files:
            raise RejectedError(f"{name} is missing")
    return SignedManifest(*(files[name] for name in FILES))


def _host(location: str) -> str:
    host = location.rpartition("://")[2].partition("/")[0]
    return DOCKER_HUB.get(host, host)


async def read_login(spec: Spec, secrets: SecretStore) -> str:
    """Return the registry's Basic credentials from the image pull Secrets, or an empty string.

    Raises:
        SettingsError: A Secret is malformed.
    """
    for reference in spec.defaults.image_pull_secrets:
        data = await secrets.get(reference.name) or {}
        try:
            config = msgspec.json.decode(data.get(".dockerconfigjson", "{}"), type=_DockerConfig)
        except msgspec.DecodeError as error:
            raise SettingsError(f"secret {reference.name}: invalid .dockerconfigjson") from error
        for location, login in config.auths.items():
            if _host(location) == _host(spec.update.registry or ""):
                pair = login.auth or f"{login.username}:{login.password}".encode()
                return f"Basic {base64.b64encode(pair).decode()}"
    return ""


async def check(
    spec: Spec, state: UpdateStatus, secrets: SecretStore, operator_version: str, version: str = ""
) -> CheckResult:
    """Search the registry for a newer release, or for `version`. Failures become results."""
    settings = spec.update
    prefix = settings.registry or ""
    try:
        keys = releases.public_keys(settings.public_key or "")
        if settings.window is not None:
            window.time_zone(settings.window)
        login = await read_login(spec, secrets)
        context = await tls_context(secrets, settings.ca_secret_ref)
        client = httpx.AsyncClient(timeout=REQUEST_SECONDS, verify=context)
        async with client, asyncio.timeout(CHECK_SECONDS):
            registry = Registry(client, prefix, login, insecure=settings.insecure)
            if version:
                return await releases.find_exact(registry, version, state, keys, operator_version)
            return await releases.find(registry, state, settings.policy, keys, operator_version)
    except (SettingsError, SystemFaultError) as error:
        return CheckResult("UpdateMisconfigured", str(error))
    except httpx.HTTPError as error:
        url = f"{'http' if settings.insecure else 'https'}://{prefix}"
        message = connection_errors.describe(url, error)
    except TimeoutError:
        message = f"{prefix}: the check took more than {CHECK_SECONDS:g} s"
    except (
        RegistryError,
        httpx.InvalidURL,
        msgspec.DecodeError,
        RecursionError,
        ValueError,
    ) as error:
        message = f"{prefix}: {error}"
    return CheckResult("RegistryUnreachable", message)
