"""A token whose verdict is remembered, beside one whose signature and claims are checked anew."""

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial

import httpx

from benchmarks.measuring import interleave, results
from benchmarks.measuring.environment import Environment
from benchmarks.measuring.http_client import WrongAnswerError
from benchmarks.measuring.results import Figure, Ratio
from services.contracts.errors import UnauthenticatedError
from services.kit.identity.signing_keys import SigningKeys
from services.kit.identity.verifier import TokenVerifier

CALLS = 2_000


class Desk:
    """Makes verifiers that know the realm's keys and nobody's verdict yet."""

    def __init__(self, keys: SigningKeys, issuer: str, audience: str) -> None:
        self._keys = keys
        self._issuer = issuer
        self._audience = audience

    def verifier(self) -> TokenVerifier:
        """Return a verifier without verdicts."""
        return TokenVerifier(self._keys, issuer=self._issuer, audience=self._audience)


async def measure(env: Environment) -> list[Figure]:
    """Measure the CPU time of a token verification with and without the cache."""
    token = (await env.sign_in())["Authorization"].removeprefix("Bearer ")
    realm = f"{env.url('events', 'KEYCLOAK_URL')}/realms/eventonight"
    names = ("TOKEN_ISSUER", "TOKEN_AUDIENCE")
    async with httpx.AsyncClient() as client:
        desk = Desk(SigningKeys(realm, client), *(env.url("events", name) for name in names))
        known = desk.verifier()
        await _check_same_verdict(desk, known, token, env.organizer.id)
        sides = {"cached": partial(_again, known, token), "uncached": partial(_anew, desk, token)}
        costs = await interleave.interleaved(sides)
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


async def _again(known: TokenVerifier, token: str) -> float:
    return await _cost([known] * CALLS, token)


async def _anew(desk: Desk, token: str) -> float:
    return await _cost([desk.verifier() for _ in range(CALLS)], token)


async def _cost(verifiers: Sequence[TokenVerifier], token: str) -> float:
    """Return the microseconds of processor time that a verification takes."""
    before = time.process_time()
    for one in verifiers:
        await one.verify(token)
    return (time.process_time() - before) / len(verifiers) * 1e6


async def _check_same_verdict(desk: Desk, known: TokenVerifier, token: str, user: str) -> None:
    """Check that both ways tell the same person, and both refuse a token that was tampered with.

    Raises:
        WrongAnswerError: one of them does not.
    """
    first = await known.verify(token)
    again = await known.verify(token)
    anew = await desk.verifier().verify(token)
    # The very same object comes back only from what was remembered.
    if again is not first or anew is first:
        raise WrongAnswerError("the result is not cached, or verifiers share a cache")
    if {again, anew} != {first} or first.user_id != user:
        raise WrongAnswerError(f"the verdicts differ: {first}, {again}, {anew}, expected {user}")
    for forged in _forgeries(token):
        for verifier in (known, known, desk.verifier()):
            with _refused():
                await verifier.verify(forged)


def _forgeries(token: str) -> Iterator[str]:
    """Yield the token with another signature, and with other claims."""
    head, claims, signature = token.split(".")
    yield f"{head}.{claims}.{_changed(signature)}"
    yield f"{head}.{_changed(claims)}.{signature}"


def _changed(text: str) -> str:
    middle = len(text) // 2
    return text[:middle] + ("A" if text[middle] != "A" else "B") + text[middle + 1 :]


@contextmanager
def _refused() -> Iterator[None]:
    try:
        yield
    except UnauthenticatedError:
        return
    raise WrongAnswerError("a forged token was accepted")
