"""CPU time of token verification with and without the verification cache."""

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial

import httpx

from benchmarks.measuring import interleave, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.http_client import UnexpectedResultError
from benchmarks.measuring.results import Figure, Ratio
from services.contracts.errors import UnauthenticatedError
from services.kit.identity.signing_keys import SigningKeys
from services.kit.identity.verifier import TokenVerifier

CALLS = 2_000


class VerifierFactory:
    """Creates token verifiers that share the realm's signing keys."""

    def __init__(self, keys: SigningKeys, issuer: str, audience: str) -> None:
        self._keys = keys
        self._issuer = issuer
        self._audience = audience

    def verifier(self) -> TokenVerifier:
        """Return a token verifier with an empty cache."""
        return TokenVerifier(self._keys, issuer=self._issuer, audience=self._audience)


async def measure(env: Environment) -> list[Figure]:
    """Measure the CPU time of a token verification with and without the cache."""
    token = env.organizer.access
    realm = f"{env.setting('events', 'KEYCLOAK_URL')}/realms/eventonight"
    names = ("TOKEN_ISSUER", "TOKEN_AUDIENCE")
    async with httpx.AsyncClient() as client:
        factory = VerifierFactory(
            SigningKeys(realm, client), *(env.setting("events", name) for name in names)
        )
        warm_verifier = factory.verifier()
        await _check_same_identity(factory, warm_verifier, token, env.organizer.id)
        variants = {
            "cached": partial(_cached_cost, warm_verifier, token),
            "uncached": partial(_uncached_cost, factory, token),
        }
        costs = await interleave.interleaved(variants)
    ratios = results.ratios(costs["uncached"], costs["cached"])
    return [
        Ratio(
            "token verification, CPU time, uncached / cached",
            ratios,
            key="speedup",
            higher_is_better=True,
        ),
        *(
            Figure(f"token verification, CPU time, {name}", cost, "µs")
            for name, cost in costs.items()
        ),
    ]


async def _cached_cost(warm_verifier: TokenVerifier, token: str) -> float:
    return await _cost([warm_verifier] * CALLS, token)


async def _uncached_cost(factory: VerifierFactory, token: str) -> float:
    return await _cost([factory.verifier() for _ in range(CALLS)], token)


async def _cost(verifiers: Sequence[TokenVerifier], token: str) -> float:
    """Return the CPU time per token verification in microseconds."""
    before = time.process_time()
    for verifier in verifiers:
        await verifier.verify(token)
    return (time.process_time() - before) / len(verifiers) * 1e6


async def _check_same_identity(
    factory: VerifierFactory, warm_verifier: TokenVerifier, token: str, user: str
) -> None:
    """Check that cached and uncached verification return the same user and reject forged tokens.

    Raises:
        UnexpectedResultError: The results differ, caching does not work, or a forgery is accepted.
    """
    first = await warm_verifier.verify(token)
    cached = await warm_verifier.verify(token)
    uncached = await factory.verifier().verify(token)
    # Only a cache hit returns the identical object.
    if cached is not first or uncached is first:
        raise UnexpectedResultError("the result is not cached, or verifiers share a cache")
    if {cached, uncached} != {first} or first.user_id != user:
        raise UnexpectedResultError(
            f"identities differ: {first}, {cached}, {uncached}, expected {user}"
        )
    for forged in _forgeries(token):
        for verifier in (warm_verifier, warm_verifier, factory.verifier()):
            with _expect_rejection():
                await verifier.verify(forged)


def _forgeries(token: str) -> Iterator[str]:
    """Yield two forged tokens: one with an altered signature and one with altered claims."""
    head, claims, signature = token.split(".")
    yield f"{head}.{claims}.{_changed(signature)}"
    yield f"{head}.{_changed(claims)}.{signature}"


def _changed(text: str) -> str:
    middle = len(text) // 2
    return text[:middle] + ("A" if text[middle] != "A" else "B") + text[middle + 1 :]


@contextmanager
def _expect_rejection() -> Iterator[None]:
    try:
        yield
    except UnauthenticatedError:
        return
    raise UnexpectedResultError("a forged token was accepted")
