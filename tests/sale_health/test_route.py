"""Only who runs the product is told how the sale goes."""

from litestar import Litestar
from litestar.testing import AsyncTestClient

from services.contracts.roles import MEMBER, ORGANIZATION, PLATFORM, SERVICE
from services.kit.http.error_responses import exception_handler, plain_text
from services.kit.identity.verifier import Identity
from services.sale_health.application import SaleNights
from services.sale_health.http import router


class Verifier:
    """Takes a token for its bearer's only role."""

    async def verify(self, token: str) -> Identity:
        return Identity("s", "u", frozenset({token}), "web", 0)


async def test_only_who_runs_the_product_is_told() -> None:
    app = Litestar(
        [router(SaleNights(watcher=None, consoles={}))],
        exception_handlers={Exception: exception_handler(plain_text)},
    )
    app.state.verifier = Verifier()
    async with AsyncTestClient(app) as client:
        assert (await client.get("/tonight.json")).status_code == 401
        for role in (MEMBER, ORGANIZATION, SERVICE, "Platform"):
            headers = {"Authorization": f"Bearer {role}"}
            refused = await client.get("/tonight.json", headers=headers)
            assert refused.status_code == 403
            assert "state" not in refused.text
        headers = {"Authorization": f"Bearer {PLATFORM}"}
        answer = await client.get("/tonight.json", headers=headers)
    assert answer.status_code == 200
    assert answer.json()["reason"] == "notWatched"
