"""Replays the messages that a replaced release has dead-lettered."""

import asyncio
import os
import sys
import tempfile
from urllib.parse import quote

from eventonight_operator.engine.errors import SystemFaultError
from eventonight_operator.engine.fencing import FENCE
from eventonight_operator.engine.secretstore import SecretStore, credentials, read_ca_bundle
from eventonight_operator.spec.messaging import Messaging

TIMEOUT_SECONDS = 60.0
# The operator runs in the services' image. The management API cannot move a message safely.
COMMAND = (sys.executable, "-m", "services", "dlq")


async def admin_url(messaging: Messaging, secrets: SecretStore, directory: str) -> str:
    """Return the broker's AMQP URL with the administrator's credentials.

    A CA bundle is written to `directory`, and the URL refers to that file.

    Raises:
        SystemFaultError: A Secret is missing or invalid.
    """
    connection = messaging.connection
    username, password = await credentials(
        secrets, connection.admin_secret_ref.name, "username", "password"
    )
    pem = await read_ca_bundle(secrets, connection.ca_secret_ref)
    scheme, _, host = connection.url.partition("://")
    login = f"{quote(username, safe='')}:{quote(password, safe='')}"
    options = ""
    if pem and scheme == "amqps":
        with tempfile.NamedTemporaryFile("w", suffix=".crt", dir=directory, delete=False) as file:
            file.write(pem)
        options = f"?cafile={file.name}"
    return f"{scheme}://{login}@{host}/{quote(messaging.vhost, safe='')}{options}"


async def replay(messaging: Messaging, secrets: SecretStore) -> int:
    """Return the recent dead letters of all queues to their queues, and return their number.

    Raises:
        SystemFaultError: The replay failed or timed out. The remaining dead letters are retained.
    """
    FENCE.check("rabbitmq")
    with tempfile.TemporaryDirectory() as directory:
        process = await asyncio.create_subprocess_exec(
            *COMMAND,
            "replay-recent",
            env={**os.environ, "AMQP_URL": await admin_url(messaging, secrets, directory)},
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.PIPE,
        )
        try:
            async with asyncio.timeout(TIMEOUT_SECONDS):
                output, errors = await process.communicate()
        except TimeoutError as error:
            raise SystemFaultError("BrokerUnreachable", "the replay timed out") from error
        finally:
            if process.returncode is None:
                process.kill()
                await process.wait()
    if process.returncode:
        cause = errors.decode(errors="replace").strip().rpartition("\n")[2]
        raise SystemFaultError("BrokerUnreachable", cause or f"exit status {process.returncode}")
    return int(output.split()[-1])
