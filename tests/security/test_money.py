"""A stolen token or password cannot redirect payouts."""

from in_process.backend import Backend


async def test_seller_details_need_step_up(backend: Backend) -> None:
    club = await backend.register("organization")
    with backend.without_step_up():
        assert (await backend.set_seller(club)).json()["code"] == "step-up-required"
    assert (await backend.set_seller(club)).status_code == 200
