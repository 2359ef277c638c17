"""Settings for a service's confidential Keycloak client."""

from typing import Annotated

import msgspec

from services.kit.identity.confidential_client import ConfidentialClient
from services.kit.runtime.settings import Settings, Text


class ClientSettings(Settings, frozen=True, kw_only=True):
    """Settings of a service that authenticates to Keycloak with a client ID and secret."""

    client_id: Text
    client_secret: Text
    client_secret_folder: Annotated[
        str, msgspec.Meta(description="Directory with one file per candidate client secret.")
    ] = ""

    def client(self) -> ConfidentialClient:
        """Create the httpx authentication for the service's Keycloak client."""
        return ConfidentialClient(self.client_id, self.client_secret, self.client_secret_folder)
