"""Client of the ticketing service."""

from dataclasses import dataclass

import httpx
import msgspec

from services.contracts.errors import UnavailableError
from services.contracts.orders import FINALIZE_UPGRADE_PATH, HAS_CHECK_INS_PATH, HAS_ORDERS_PATH
from services.kit.identity.service_tokens import ServiceTokens

TIMEOUT_SECONDS = 5.0


class _Verification(msgspec.Struct, frozen=True, rename="camel"):
    is_verified: bool


@dataclass(frozen=True)
class HttpVerifications:
    """Reads the public badge of organizations, so that a revoked one has effect immediately."""

    base_url: str
    client: httpx.AsyncClient

    async def is_verified(self, organization_id: str) -> bool:
        """Return whether an organization is verified.

        Raises:
            UnavailableError: the ticketing service is unavailable.
        """
        url = f"{self.base_url.rstrip('/')}/organizations/{organization_id}/verification"
        try:
            response = await self.client.get(url, timeout=TIMEOUT_SECONDS)
            if response.status_code == httpx.codes.NOT_FOUND:
                return False
            content = response.raise_for_status().content
            return msgspec.json.decode(content, type=_Verification).is_verified
        except (httpx.HTTPError, msgspec.DecodeError) as error:
            raise UnavailableError("the verification cannot be checked right now") from error


@dataclass(frozen=True)
class HttpOrders:
    """Queries ticketing directly, because the message about a new order may not have arrived."""

    base_url: str
    tokens: ServiceTokens
    client: httpx.AsyncClient

    async def exist(self, event_id: str) -> bool:
        """Return whether tickets of an event are held or were ever sold.

        Raises:
            UnavailableError: the ticketing service is unavailable.
        """
        return await self._get_flag(HAS_ORDERS_PATH.format(event_id=event_id))

    async def has_check_ins(self, event_id: str) -> bool:
        """Return whether a ticket of an event has been checked in. Raises like `exist`."""
        return await self._get_flag(HAS_CHECK_INS_PATH.format(event_id=event_id))

    async def finalize_upgrade(self) -> None:
        """Ensure that no ticketing pod of release 0.2.0 runs or can start (ADR 148).

        Raises:
            UnavailableError: such a pod is running, or the ticketing service is unavailable.
        """
        url = self.base_url.rstrip("/") + FINALIZE_UPGRADE_PATH
        try:
            # A pod of release 0.2.0 responds with 404.
            response = await self.client.post(url, auth=self.tokens, timeout=TIMEOUT_SECONDS)
            response.raise_for_status()
        except httpx.HTTPError as error:
            message = "this change of an event with orders is not possible right now: try again"
            raise UnavailableError(message) from error

    async def _get_flag(self, path: str) -> bool:
        url = self.base_url.rstrip("/") + path
        try:
            response = await self.client.get(url, auth=self.tokens, timeout=TIMEOUT_SECONDS)
            return msgspec.json.decode(response.raise_for_status().content, type=bool)
        except (httpx.HTTPError, msgspec.DecodeError) as error:
            raise UnavailableError("the event's orders cannot be checked right now") from error
