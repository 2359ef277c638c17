"""Runs Schemathesis in a subprocess against a service's OpenAPI document."""

import asyncio
import sys
from pathlib import Path
from urllib.parse import urlsplit

from client import Client, random_ip_header
from contracts.tables import allowed
from scene import RouteCase, Scene, build_request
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
# The probability that a path parameter is an existing ID instead of a generated one.
KNOWN_SHARE = 0.8


async def fuzz(product: Client, service: str, folder: Path) -> None:
    """Fuzz a service as a newly registered organization, and fail with the fuzzer's findings.

    The account is not shared with other tests, because the fuzzer may delete it.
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
        *(f"--header={name}:{value}" for name, value in random_ip_header().items()),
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
    """Return a Schemathesis configuration with existing IDs for each route's path parameters."""
    dictionaries = ["[dictionaries]"]
    operations = []
    for route, (caller, case) in allowed().items():
        context, method, path = route.split(" ")
        if (context, caller) != (service, "owner") or "{" not in path:
            continue
        call = await build_request(route, scene, RouteCase(path, caller, case, allowed=True))
        operations += ["[[operations]]", f'include-name = "{method} {path}"']
        for step, value in zip(path.split("/"), urlsplit(call.path).path.split("/"), strict=False):
            if step.startswith("{"):
                name = f"ids{len(dictionaries)}"
                dictionaries.append(f'{name}.values = ["{value}"]')
                known = f'{{ dictionary = "{name}", probability = {KNOWN_SHARE} }}'
                operations.append(f'parameters."path.{step.strip("{}")}" = {known}')
    return "\n".join([*dictionaries, *operations, ""])
