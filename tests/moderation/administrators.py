"""Signs in an administrator on the full stack."""

import asyncio
import json

from joserfc import jws

from client import Client, Person
from local import demo_administrator
from local.commands import SEED_SOURCE


async def administrator(product: Client) -> Person:
    """Return a new session of the demo administrator, without a refresh token.

    All tests share this account, because the reconciler revokes the role from unlisted accounts.
    """
    token = await asyncio.to_thread(demo_administrator.set_up, product.servers.setup, SEED_SOURCE)
    claims = json.loads(jws.extract_compact(token.encode()).payload)
    return Person(
        id=claims["user_id"],
        username=demo_administrator.USERNAME,
        email=demo_administrator.EMAIL,
        role="member",
        access=token,
        refresh="",
    )
