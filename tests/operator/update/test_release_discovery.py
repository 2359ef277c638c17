"""Tests for finding and verifying releases."""

import json
from collections.abc import AsyncIterator, Mapping
from pathlib import Path
from typing import Any

import httpx
import pytest
from cryptography.hazmat.primitives.asymmetric import ec

from cluster.fake_registry import PUBLIC_KEY, FakeRegistry, digest, signed
from cluster.resource_samples import changed
from eventonight_operator import spec
from eventonight_operator.runtime import downloads
from eventonight_operator.spec.update import Policy, UpdateStatus
from eventonight_operator.update import releases
from eventonight_operator.update.registry import Registry, RegistryError, check
from eventonight_operator.update.releases import CheckResult, RejectedError, SignedManifest

# Output of `cosign sign-blob`, version 3.
COSIGN = Path(__file__).with_name("cosign")


class PullSecret:
    def __init__(self, host: str) -> None:
        self.host = host

    async def get(self, name: str) -> Mapping[str, str]:
        assert name == "pull"
        return {".dockerconfigjson": json.dumps({"auths": {self.host: {"auth": "dTpw"}}})}

    async def put(self, name: str, data: Mapping[str, str]) -> None:
        raise AssertionError(name, data)


@pytest.fixture
async def registry() -> AsyncIterator[FakeRegistry]:
    async with FakeRegistry() as registry:
        yield registry


async def find(
    registry: FakeRegistry,
    *,
    running: str = "0.1.0",
    chart: str = "0.1.0",
    operator: str = "0.1.0",
    login_host: str = "other.example",
    **settings: Any,
) -> CheckResult:
    document = changed("spec/update", registry.settings | settings)
    document["spec"] |= {"version": chart, "defaults": {"imagePullSecrets": [{"name": "pull"}]}}
    state = UpdateStatus(version=running, spec_version=chart)
    return await check(spec.decode(document).spec, state, PullSecret(login_host), operator)


def test_cosign_signature_covers_exact_bytes() -> None:
    manifest = (COSIGN / "release.json").read_bytes()
    bundle = (COSIGN / "release.json.sigstore.json").read_bytes()
    keys = releases.public_keys(PUBLIC_KEY + (COSIGN / "cosign.pub").read_text())
    tag = json.loads(manifest)["version"]
    assert releases.verify(SignedManifest(manifest, bundle), tag, keys).version == tag
    with pytest.raises(RejectedError, match="signature"):
        releases.verify(SignedManifest(manifest + b" ", bundle), tag, keys)


@pytest.mark.parametrize(
    ("policy", "running", "skipped", "expected"),
    [
        ("patch", "1.2.3", [], "1.2.10 1.2.4"),
        ("minor", "1.2.3+abc", [], "1.3.0 1.2.10 1.2.4"),
        ("notify", "1.3.0-rc.1", [], "2.0.0 1.3.0"),
        ("minor", "1.2.3", ["1.2.10"], "1.3.0"),
        ("minor", "1.2.3", ["1.3.0", "1.2.4"], "1.2.10"),
    ],
)
def test_candidates_are_newer_releases_within_policy(
    policy: Policy, running: str, skipped: list[str], expected: str
) -> None:
    tags = ["1.2.2", "1.2.3", "1.2.4", "1.2.10", "1.2.11-rc.1", "1.3.0", "2.0.0", "1.2.12/../x"]
    state = UpdateStatus(version=running, skipped_versions=skipped)
    assert releases.candidates(tags, state, policy) == expected.split()


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({"release.json": signed("0.1.9")["release.json"]}, "sigstore.json is missing"),
        (signed("0.1.9") | {"release.json.sigstore.json": b"{}"}, "malformed"),
        (signed("0.1.9", ec.generate_private_key(ec.SECP256R1())), "does not match"),
        (signed("0.0.1"), "is for version 0.0.1"),
        (signed("0.1.9", product="other"), "product"),
        (signed("0.1.9", image="latest"), "image"),
        (signed("0.1.9") | {"padding": bytes(300_000)}, "more than"),
    ],
)
async def test_invalid_release_is_rejected_and_does_not_hide_valid_one(
    registry: FakeRegistry, files: dict[str, bytes], message: str
) -> None:
    registry.publish("0.1.9", files)
    result = await find(registry)
    assert (result.reason, result.digest) == ("ReleaseRejected", "")
    assert message in result.message
    registry.publish("0.1.1")
    assert (await find(registry)).digest == digest("0.1.1")


async def test_oversized_response_is_rejected(registry: FakeRegistry) -> None:
    registry.layers["0.1.1"] = bytes(downloads.MAX_BYTES + 1)
    assert f"more than {downloads.MAX_BYTES}" in (await find(registry)).message


async def test_distant_release_is_reached_through_intermediate_one(registry: FakeRegistry) -> None:
    for patch in range(2, 25):
        registry.publish(f"0.1.{patch}", signed(f"0.1.{patch}", upgradesFrom="0.1.1"))
    assert (await find(registry)).reason == "NoUpgradePath"
    registry.publish("0.1.1")
    assert (await find(registry)).digest == digest("0.1.1")
    assert (await find(registry, running="0.1.1")).digest == digest("0.1.24")


async def test_release_needs_both_charts_at_its_minimum(registry: FakeRegistry) -> None:
    registry.publish("0.1.2", signed("0.1.2", minimumChartVersion="0.1.1"))
    assert (await find(registry, chart="0.1.1")).reason == "ChartUpgradeRequired"
    assert (await find(registry, operator="0.1.1")).reason == "ChartUpgradeRequired"
    assert (await find(registry, chart="0.1.1", operator="0.1.1")).digest


async def test_pull_secret_is_used_only_for_its_registry(registry: FakeRegistry) -> None:
    registry.login = "Basic dTpw"
    registry.publish("0.1.1")
    assert (await find(registry)).reason == "RegistryUnreachable"
    assert (await find(registry, login_host=registry.settings["registry"])).digest


@pytest.mark.parametrize(
    ("status", "headers"),
    [
        (401, {"WWW-Authenticate": 'Bearer realm="http://registry.example/token"'}),
        (307, {"Location": "https://other.example/"}),
        (307, {"Location": "/loop"}),
        (200, {"Link": '<https://other.example/?last=a>; rel="next"'}),
    ],
)
async def test_misbehaving_registry_fails_without_leaking_credentials(
    status: int, headers: dict[str, str]
) -> None:
    def respond(request: httpx.Request) -> httpx.Response:
        assert "Authorization" not in request.headers
        if request.url.host == "other.example":
            challenge = {"WWW-Authenticate": 'Bearer realm="https://other.example/token"'}
            return httpx.Response(401, headers=challenge, stream=httpx.ByteStream(b""))
        return httpx.Response(status, headers=headers, stream=httpx.ByteStream(b"{}"))

    async with httpx.AsyncClient(transport=httpx.MockTransport(respond)) as client:
        with pytest.raises(RegistryError):
            await Registry(client, "registry.example", "Basic dTpw").tags()


async def test_invalid_settings_are_reported_by_field(registry: FakeRegistry) -> None:
    key = PUBLIC_KEY.replace("\n", "\nx", 1)
    assert "update.publicKey" in (await find(registry, publicKey=key)).message
    window = {"start": "01:00", "end": "02:00", "timeZone": "Europe"}
    assert "update.window.timeZone" in (await find(registry, window=window)).message
