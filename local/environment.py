"""What each service process is told, as the operator's library tells it to pods."""

import os

from eventonight_operator.engine import environment
from eventonight_operator.spec import ServiceSpec
from local.configuration import StackConfig
from local.parts.managed_process import LOOPBACK


def of_service(setup: StackConfig, name: str) -> dict[str, str]:
    """Return the environment of a service; what is said of tracing to us is handed on."""
    # Nothing has a namespace here, which Prometheus is asked for, too.
    spec = setup.resource.spec
    variables = environment.variables_for(spec, name, address=_address, namespace="")
    resolved = environment.resolve(variables, setup.site.secret)
    return resolved | {key: text for key, text in os.environ.items() if key.startswith("OTEL_")}


def _address(service: ServiceSpec) -> str:
    return f"http://{LOOPBACK}:{service.port}"
