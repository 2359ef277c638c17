"""The names of Keycloak realm roles, as they appear in access tokens."""

from typing import Final

MEMBER: Final = "member"
ORGANIZATION: Final = "organization"
SERVICE: Final = "service"
# The platform administrator role. Grant it with `python -m services.users grant`.
PLATFORM: Final = "platform"
