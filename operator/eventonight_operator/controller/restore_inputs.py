"""Fingerprints what a restore depends on, so that a correction starts another attempt."""

from eventonight_operator.controller.installation import Installation
from eventonight_operator.engine.backup_environment import restore_variables
from eventonight_operator.engine.secretstore import accounts
from eventonight_operator.spec import EvenToNight
from eventonight_operator.systems.workloads.backup_manifests import PATHS
from eventonight_operator.systems.workloads.manifests import checksum


async def inputs_hash(installation: Installation, operator_version: str) -> str:
    """Return a hash of the spec's generation, the operator's version and the provided Secrets."""
    resource = installation.resource
    values = {"generation": str(installation.generation), "operator": operator_version}
    # The operator writes these Secrets itself, so they must not make it retry.
    generated = {account.secret for account in accounts(resource.spec)}
    generated |= {
        name for name in installation.references if await installation.secrets.is_generated(name)
    }
    for name in installation.references - generated:
        data = await installation.secrets.get(name) or {}
        values |= {f"{name}/{key}": value for key, value in data.items()}
    return checksum(resource.metadata.uid, values)


def locations_hash(resource: EvenToNight) -> str:
    """Return a hash of where a restore reads and writes. Credentials do not affect it."""
    variables = restore_variables(
        resource.spec,
        namespace=resource.metadata.namespace,
        paths=PATHS,
        restore_id="",
        target=None,
        orphaned_payments="",
    )
    values = {variable.name: variable.value for variable in variables if variable.value}
    return checksum(resource.metadata.uid, values)
