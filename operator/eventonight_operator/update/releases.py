"""Verifies release manifests and selects the release to install."""

import re
from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import Annotated, Literal, NamedTuple, Protocol

import msgspec
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from msgspec import Meta, Struct

from eventonight_operator.spec.update import Policy, UpdateReason, UpdateStatus
from eventonight_operator.spec.value_types import SemanticVersion

# A check downloads at most this many of the newest releases, and as many of the oldest.
MAX_CANDIDATES = 10
# The number of leading version components that each policy leaves unchanged.
FIXED_COMPONENTS = {"notify": 0, "minor": 1, "patch": 2}
_VERSION = re.compile(r"([0-9]+)\.([0-9]+)\.([0-9]+)(-?)")
_RELEASE_TAG = re.compile(r"[0-9]{1,9}\.[0-9]{1,9}\.[0-9]{1,9}")
_PEM = re.compile(r"-----BEGIN PUBLIC KEY-----.+?-----END PUBLIC KEY-----", re.DOTALL)


class RejectedError(Exception):
    """A tag does not hold a correctly signed release manifest."""


class SettingsError(Exception):
    """An update setting is invalid. The message names the field."""


class Release(Struct, frozen=True, kw_only=True, rename="camel"):
    """The fields of ``release.json`` that the operator uses."""

    schema_version: Literal[1]
    product: Literal["eventonight"]
    version: SemanticVersion
    upgrades_from: SemanticVersion
    minimum_chart_version: SemanticVersion
    image: Annotated[str, Meta(pattern=r"^sha256:[0-9a-f]{64}\Z")]


class _Signature(Struct):
    signature: bytes


class _Bundle(Struct, rename="camel"):
    message_signature: _Signature


class SignedManifest(NamedTuple):
    """The unverified bytes of ``release.json`` and of its Sigstore bundle."""

    manifest: bytes
    bundle: bytes


class Source(Protocol):
    """A repository of releases."""

    async def tags(self) -> list[str]:
        """Return all tags."""

    async def download(self, tag: str) -> SignedManifest:
        """Return a tag's files, or raise `RejectedError` if they are missing or malformed."""


class CheckResult(NamedTuple):
    """The result of a registry check. ``digest`` is set only for an installable release."""

    reason: UpdateReason
    message: str
    version: str = ""
    digest: str = ""
    upgrades_from: str = ""


def precedence(version: str) -> tuple[int, ...]:
    """Return a version's sort key. A pre-release sorts before its release, and other text first."""
    match = _VERSION.match(version)
    return (int(match[1]), int(match[2]), int(match[3]), not match[4]) if match else ()


def public_keys(pem: str) -> list[ec.EllipticCurvePublicKey]:
    """Parse one or more PEM public keys.

    Raises:
        SettingsError: There is no key, or a key is not an ECDSA key.
    """
    with suppress(ValueError, UnsupportedAlgorithm):
        keys = [serialization.load_pem_public_key(block.encode()) for block in _PEM.findall(pem)]
        usable = [key for key in keys if isinstance(key, ec.EllipticCurvePublicKey)]
        if keys and len(usable) == len(keys):
            return usable
    raise SettingsError("update.publicKey: expected ECDSA public keys in PEM format")


def verify(signed: SignedManifest, tag: str, keys: Iterable[ec.EllipticCurvePublicKey]) -> Release:
    """Verify the signature of ``cosign sign-blob`` and return the release.

    Raises:
        RejectedError: No key signed the manifest, or the manifest is not for this tag.
    """
    try:
        signature = msgspec.json.decode(signed.bundle, type=_Bundle).message_signature.signature
        if not any(_is_signed_by(key, signature, signed.manifest) for key in keys):
            raise RejectedError("the signature does not match update.publicKey")
        release = msgspec.json.decode(signed.manifest, type=Release)
    except (msgspec.DecodeError, RecursionError) as error:
        raise RejectedError(f"malformed signature or manifest: {error}") from error
    # Tags are not signed, so an old release could be copied to a higher tag.
    if release.version != tag:
        raise RejectedError(f"the signed manifest is for version {release.version}")
    return release


def _is_signed_by(key: ec.EllipticCurvePublicKey, signature: bytes, content: bytes) -> bool:
    try:
        key.verify(signature, content, ec.ECDSA(hashes.SHA256()))
    except InvalidSignature:
        return False
    return True


def candidates(tags: Iterable[str], state: UpdateStatus, policy: Policy) -> list[str]:
    """Return the newer release tags that the policy allows, newest first."""
    running = precedence(state.version)
    fixed = FIXED_COMPONENTS[policy]
    skipped = [precedence(version) for version in state.skipped_versions]

    def is_allowed(version: tuple[int, ...]) -> bool:
        is_skipped = any(version[:2] == other[:2] and version <= other for other in skipped)
        return version > running and version[:fixed] == running[:fixed] and not is_skipped

    allowed = {tag for tag in tags if _RELEASE_TAG.fullmatch(tag) and is_allowed(precedence(tag))}
    ordered = sorted(allowed, key=precedence, reverse=True)
    # The oldest tags are included because they may be the only ones with an upgrade path.
    return list(dict.fromkeys([*ordered[:MAX_CANDIDATES], *ordered[-MAX_CANDIDATES:]]))


async def find_exact(
    source: Source,
    version: str,
    state: UpdateStatus,
    keys: Sequence[ec.EllipticCurvePublicKey],
    operator_version: str,
) -> CheckResult:
    """Return the release of one version if it is signed and works with the installed charts."""
    try:
        release = verify(await source.download(version), version, keys)
    except RejectedError as error:
        return CheckResult("ReleaseRejected", f"{version} was rejected: {error}")
    charts = min(precedence(state.spec_version), precedence(operator_version))
    if charts < precedence(release.minimum_chart_version):
        message = f"{version} needs both charts at {release.minimum_chart_version} or newer"
        return CheckResult("ChartUpgradeRequired", message, version)
    message = f"{version} is available"
    return CheckResult("UpdateAvailable", message, version, release.image, release.upgrades_from)


async def find(
    source: Source,
    state: UpdateStatus,
    policy: Policy,
    keys: Sequence[ec.EllipticCurvePublicKey],
    operator_version: str,
) -> CheckResult:
    """Return the newest installable release, or else why the newest one cannot be installed."""
    obstacles = []
    for tag in candidates(await source.tags(), state, policy):
        result = await find_exact(source, tag, state, keys, operator_version)
        if not result.digest:
            obstacles.append(result)
        elif precedence(state.version) < precedence(result.upgrades_from):
            message = f"{tag} can replace only {result.upgrades_from} or newer"
            obstacles.append(CheckResult("NoUpgradePath", message, tag))
        else:
            return result
    if obstacles:
        return obstacles[0]
    skipped = f"; skipped: {', '.join(state.skipped_versions)}" if state.skipped_versions else ""
    return CheckResult("UpToDate", f"no newer release for policy {policy}{skipped}")
