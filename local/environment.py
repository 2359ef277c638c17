"""Environment variables of local services, built by the same code as for Kubernetes pods."""

import os

from eventonight_operator.engine import environment
from eventonight_operator.spec import ServiceSpec
from local.components.managed_process import LOOPBACK
from local.configuration import ROOT, StackConfig

DEMO_LEGAL_TEXTS = ROOT / "charts/eventonight/files/demo-legal"

LOOPBACK_WEBHOOKS = "WEBHOOKS_ALLOW_LOOPBACK"


def service_variables(config: StackConfig, name: str) -> dict[str, str]:
    """Return a service's environment variables, including this process's `OTEL_*` variables."""
    # Local metrics have no namespace label, so Prometheus queries must use an empty one.
    spec = config.resource.spec
    variables = environment.variables_for(spec, name, address=_address, namespace="")
    resolved = environment.resolve(variables, config.paths.secret)
    if name == "frontend":
        resolved["LEGAL_DIRECTORY"] = str(DEMO_LEGAL_TEXTS)
    if name == "ticketing" and LOOPBACK_WEBHOOKS in os.environ:
        resolved[LOOPBACK_WEBHOOKS] = os.environ[LOOPBACK_WEBHOOKS]
    return resolved | {key: text for key, text in os.environ.items() if key.startswith("OTEL_")}


def _address(service: ServiceSpec) -> str:
    return f"http://{LOOPBACK}:{service.port}"
