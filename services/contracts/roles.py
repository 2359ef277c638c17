"""The names of Keycloak realm roles, as they appear in access tokens."""

from typing import Final

MEMBER: Final = "member"
ORGANIZATION: Final = "organization"
SERVICE: Final = "service"
# Moderates the platform. The EvenToNight resource grants this role.
ADMIN: Final = "admin"
# Looks up users and orders, and helps locked-out users. The resource also grants this role.
SUPPORT: Final = "support"
STAFF: Final = frozenset({ADMIN, SUPPORT})
# May only read the sale health page. Grant it with `python -m services.users grant`.
PLATFORM: Final = "platform"
