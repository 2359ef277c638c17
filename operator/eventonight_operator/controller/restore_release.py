"""Selects the release that a restored installation runs (ADR 109)."""

from msgspec.structs import replace

from eventonight_operator.controller.installation import Installation
from eventonight_operator.spec import EvenToNight
from eventonight_operator.spec.update import UpdateRecord, UpdateStatus
from eventonight_operator.status.status_store import StatusStore
from eventonight_operator.update import machine, registry
from eventonight_operator.update.releases import precedence

MAX_CAUSE = 300


class RestoreRelease:
    """Changes ``status.update`` of a fenced installation.

    The restorer saves each change in the same write as the restore's next step.
    """

    def __init__(
        self, installation: Installation, store: StatusStore, operator_version: str
    ) -> None:
        self._installation = installation
        self._store = store
        self._operator_version = operator_version

    @property
    def version(self) -> str:
        """The selected version."""
        return self._state.version

    @property
    def resource(self) -> EvenToNight:
        """The resource, with the selected image as ``defaults.image``."""
        self._installation.follow_update(self._store.status.update)
        return self._installation.workloads.resource

    def reset(self) -> None:
        """Return to the chart's release, because another target may need no newer one."""
        state = self._state
        self._set(machine.running(state, state.spec_version, state.spec_image))

    def pause_updates(self, backed_up: UpdateRecord) -> None:
        """Take over the backup's failed releases, and pause automatic updates."""
        self._set(machine.restored(self._state, backed_up))

    async def try_install(self, version: str) -> str:
        """Select a newer release if its signed manifest verifies.

        The backup provides only the version. The image comes from the manifest.

        Returns:
            An empty string, or else why the release was not selected and how to install it.
        """
        spec = self._installation.resource.spec
        state = self._state
        if not (spec.version and spec.update.registry and spec.update.public_key):
            return self._advice(version, "update.registry or update.publicKey is not set")
        if precedence(version) <= precedence(state.version):
            return self._advice(version, f"{state.version} is already selected")
        secrets = self._installation.secrets
        result = await registry.check(spec, state, secrets, self._operator_version, version)
        if not result.digest:
            return self._advice(version, result.message)
        self._set(machine.running(state, version, machine.image_of(spec.update, result)))
        return ""

    @property
    def _state(self) -> UpdateStatus:
        return machine.current(self._installation.resource, self._store.status.update)

    def _set(self, state: UpdateStatus) -> None:
        # Without a version, the resource has no automatic updates.
        if self._installation.resource.spec.version is not None:
            self._store.status = replace(self._store.status, update=state)

    def _advice(self, version: str, cause: str) -> str:
        metadata = self._installation.resource.metadata
        options = f"--namespace {metadata.namespace} --reset-then-reuse-values"
        return (
            f"The operator cannot install it: {cause[:MAX_CAUSE]}. Set both charts to {version} in "
            f"Git, or verify the release with VERSION={version} as in docs/install.md and run "
            f"`helm upgrade etn-operator $OPERATOR_CHART {options} --wait && "
            f"helm upgrade {metadata.name} $SITE_CHART {options}`. The restore then starts again."
        )
