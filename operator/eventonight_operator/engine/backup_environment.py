"""Builds the environment variables of the backup agent, the restore and the recovery."""

from collections.abc import Iterator

import msgspec
from msgspec.structs import replace

from eventonight_operator.engine.environment import (
    CaBundle,
    Variable,
    ca_file_variables,
    object_store_variables,
    variables_for,
    with_prefix,
)
from eventonight_operator.spec import ReplicaSet, Spec
from eventonight_operator.spec.backup import Repository
from eventonight_operator.spec.identity import KeycloakDatabase


class BackupPaths(msgspec.Struct, frozen=True, kw_only=True):
    """Directories of the backup commands.

    Args:
        repository: The restic repository, if it is on a volume.
        scratch: Writable directory for dumps.
        secrets: Directory with the Secrets to back up.
    """

    repository: str
    scratch: str
    secrets: str


def agent_variables(spec: Spec, *, namespace: str, paths: BackupPaths) -> list[Variable]:
    """Return the environment of ``backup agent`` and ``backup create``.

    Raises:
        ValueError: ``spec.backup`` is not set.
    """
    if spec.backup is None:
        raise ValueError("spec.backup is not set")
    return [
        *_repository(spec.backup.repository, paths),
        *_stores(spec, namespace),
        Variable("SECRETS_DIRECTORY", paths.secrets),
        Variable("BACKUP_SCHEDULE", spec.backup.schedule),
        Variable("BACKUP_RETENTION_DAYS", str(spec.backup.retention_days)),
        Variable("OPLOG_INTERVAL_SECONDS", str(spec.backup.oplog_interval_seconds)),
    ]


def restore_variables(
    spec: Spec,
    *,
    namespace: str,
    paths: BackupPaths,
    restore_id: str,
    target: str | None,
    orphaned_payments: str,
) -> list[Variable]:
    """Return the environment of ``backup restore``. Without a target, it restores the latest state.

    Raises:
        ValueError: ``spec.restore`` is not set.
    """
    if spec.restore is None:
        raise ValueError("spec.restore is not set")
    administrator = spec.identity.keycloak.admin_secret_ref.name
    return [
        Variable("RESTORE_ID", restore_id),
        # The target precedes all credentials, so that it cannot refer to one as $(NAME).
        *([Variable("RESTORE_TARGET", target)] if target else []),
        Variable("RESTORE_DRILL", "true" if spec.restore.drill else "false"),
        Variable("RESTORE_ORPHANED_PAYMENTS", orphaned_payments),
        *_repository(spec.restore.repository, paths),
        *_stores(spec, namespace),
        Variable("KEYCLOAK_ADMIN_USERNAME", secret=administrator, key="username"),
        Variable("KEYCLOAK_ADMIN_PASSWORD", secret=administrator, key="password"),
    ]


def recover_variables(spec: Spec, *, namespace: str, orphaned_payments: str) -> list[Variable]:
    """Return the environment of ``services recover``, which has no SMTP or Redis settings."""
    # The Job has the variables of every service, and so many copies of the logo would bloat it.
    branding = spec.branding and replace(spec.branding, logo=None)
    spec = replace(without_mail(spec), cache=None, branding=branding)
    variables = [Variable("RECOVERY_ORPHANED_PAYMENTS", orphaned_payments.lower())]
    for service in spec.services:
        if "host" in service.needs:
            continue
        prefix = f"{service.name.upper().replace('-', '_')}_"
        unprefixed = variables_for(
            spec,
            service.name,
            address=lambda peer: f"http://127.0.0.1:{peer.port}",
            namespace=namespace,
        )
        variables += [with_prefix(variable, prefix) for variable in unprefixed]
    return variables


def without_mail(spec: Spec) -> Spec:
    """Return a copy of the spec without an SMTP server."""
    realm = replace(spec.identity.realm, mail=None)
    return replace(spec, identity=replace(spec.identity, realm=realm))


def _repository(repository: Repository, paths: BackupPaths) -> Iterator[Variable]:
    yield Variable("SCRATCH_DIRECTORY", paths.scratch)
    passwords = repository.password_secret_ref.name
    yield Variable("RESTIC_PASSWORD", secret=passwords, key="password")
    yield Variable("PREVIOUS_PASSWORD", secret=passwords, key="previousPassword", optional=True)
    s3 = repository.s3
    if s3 is None:
        yield Variable("RESTIC_REPOSITORY", paths.repository)
        return
    yield Variable("RESTIC_REPOSITORY", s3.location)
    if s3.secret_ref is not None:
        yield Variable("AWS_ACCESS_KEY_ID", secret=s3.secret_ref.name, key="accessKey")
        yield Variable("AWS_SECRET_ACCESS_KEY", secret=s3.secret_ref.name, key="secretKey")
    if s3.region:
        yield Variable("AWS_DEFAULT_REGION", s3.region)
    yield from ca_file_variables("RESTIC_CACERT", "repository", s3.ca_secret_ref)


def _stores(spec: Spec, namespace: str) -> Iterator[Variable]:
    replica_sets = [
        replica_set for replica_set in spec.mongodb.replica_sets if replica_set.databases
    ]
    for number, replica_set in enumerate(replica_sets):
        yield from _replica_set(replica_set, f"MONGO_{number}", namespace)
    if spec.identity.keycloak.database:
        yield from _postgres(spec.identity.keycloak.database)
    yield from object_store_variables(spec)


def _replica_set(replica_set: ReplicaSet, prefix: str, namespace: str) -> Iterator[Variable]:
    scheme = "mongodb+srv" if replica_set.srv_host else "mongodb"
    ca_bundle = CaBundle.from_reference(prefix.lower(), replica_set.ca_secret_ref)
    options = [f"replicaSet={replica_set.name}"] if replica_set.required_set_name else []
    options += ["tls=true"] if replica_set.tls else []
    options += [f"tlsCAFile={ca_bundle.path}"] if ca_bundle else []
    url = f"{scheme}://{','.join(replica_set.seeds(namespace))}/?{'&'.join(options)}"
    yield Variable(f"{prefix}_URL", url.rstrip("?"), ca_bundle=ca_bundle)
    yield Variable(f"{prefix}_USERNAME", secret=replica_set.admin_secret_ref.name, key="username")
    yield Variable(f"{prefix}_PASSWORD", secret=replica_set.admin_secret_ref.name, key="password")
    yield Variable(
        f"{prefix}_DATABASES", ",".join(database.name for database in replica_set.databases)
    )
    for database in replica_set.databases:
        if database.user == "users":
            yield Variable("USERS_DATABASE", database.name)


def _postgres(database: KeycloakDatabase) -> Iterator[Variable]:
    yield Variable("PGHOST", database.host.strip("[]"))
    yield Variable("PGPORT", str(database.port))
    yield Variable("PGDATABASE", database.name)
    yield Variable("PGUSER", secret=database.secret_ref.name, key="username")
    yield Variable("PGPASSWORD", secret=database.secret_ref.name, key="password")
    yield Variable("PGSSLMODE", "verify-full" if database.tls else "prefer")
    if database.tls and database.ca_secret_ref is None:
        yield Variable("PGSSLROOTCERT", "system")
    yield from ca_file_variables("PGSSLROOTCERT", "postgres", database.ca_secret_ref)
