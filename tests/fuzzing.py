"""Schemathesis as a process of its own, against what a service says of itself."""

import asyncio
import sys
from pathlib import Path
from urllib.parse import urlsplit

from client import Client, from_elsewhere
from contracts.tables import allowed
from scene import Asked, Scene, request_of
from suites import seed

CHECKS = (
    "not_a_server_error",
    "status_code_conformance",
    "content_type_conformance",
    "response_schema_conformance",
    "ignored_auth",
    "negative_data_rejection",
)
PHASES = "examples,coverage,fuzzing,stateful"
EXAMPLES = 30
# Stops a fuzzer that hangs. It is not a performance threshold.
TIMEOUT_SECONDS = 20 * 60
# How often an id in an address is that of something there is, rather than made up.
KNOWN_SHARE = 0.8


async def fuzz(product: Client, service: str, folder: Path) -> None:
    """Fuzz a service as the owner of a new scene, and fail with the fuzzer's findings.

    The fuzzer learns ids from answers: it may delete the account that it is signed in with.
    """
    scene = await Scene.of(product)
    url = product.servers.url(service)
    caller = scene.owner
    (folder / "schemathesis.toml").write_text(await _known_ids(scene, service))
    process = await asyncio.create_subprocess_exec(
        str(Path(sys.executable).with_name("st")),
        "run",
        f"{url}/openapi.json",
        f"--header=Authorization:Bearer {caller.access}",
        *(f"--header={name}:{value}" for name, value in from_elsewhere().items()),
        f"--phases={PHASES}",
        f"--checks={','.join(CHECKS)}",
        f"--max-examples={EXAMPLES}",
        f"--seed={seed()}",
        "--suppress-health-check=all",
        "--warnings=off",
        "--request-timeout=20",
        cwd=folder,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
    )
    try:
        async with asyncio.timeout(TIMEOUT_SECONDS):
            output, _ = await process.communicate()
    finally:
        if process.returncode is None:
            process.kill()
            await process.wait()
    assert process.returncode == 0, output.decode()


async def _known_ids(scene: Scene, service: str) -> str:
    """Return the fuzzer's settings: for each route, the ids that its registered request has."""
    dictionaries = ["[dictionaries]"]
    operations = []
    for route, (caller, case) in allowed().items():
        context, method, path = route.split(" ")
        if (context, caller) != (service, "owner") or "{" not in path:
            continue
        call = await request_of(route, scene, Asked(path, caller, case, allowed=True))
        operations += ["[[operations]]", f'include-name = "{method} {path}"']
        for step, value in zip(path.split("/"), urlsplit(call.path).path.split("/"), strict=False):
            if step.startswith("{"):
                name = f"ids{len(dictionaries)}"
                dictionaries.append(f'{name}.values = ["{value}"]')
                known = f'{{ dictionary = "{name}", probability = {KNOWN_SHARE} }}'
                operations.append(f'parameters."path.{step.strip("{}")}" = {known}')
    return "\n".join([*dictionaries, *operations, ""])
