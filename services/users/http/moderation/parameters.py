"""Descriptions and validation of the parameters of the moderation routes."""

from collections.abc import Sequence
from typing import Annotated, get_args

from litestar.params import QueryParameter

from services.contracts.errors import InvalidError
from services.contracts.languages import LANGUAGES
from services.contracts.moderation import TargetType
from services.kit.http.api_docs.openapi import Parameters, described
from services.users.application.moderation.models import CaseStatus
from services.users.domain import MAX_NAME

STATUSES = (*get_args(CaseStatus), "waiting")
TARGET_TYPES = tuple(target_type.value for target_type in TargetType)
TargetIdFilter = Annotated[str | None, QueryParameter(name="targetId")]

_UUID = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10"
_HEX_ID = "9f2c4b7d1e6a4f0c8b3d5a7e9c1f2b4d"

MODERATION_PARAMETERS: Parameters = {
    "case_id": described("The case's ID.", _UUID, format="id"),
    "report_id": described("The report's ID.", _HEX_ID, format="id"),
    "decision_id": described("The decision's ID.", _HEX_ID, format="id"),
    "language": described(
        "Language of the statement. The default is the account's.", "en", enum=[*LANGUAGES, ""]
    ),
    "query": described(
        "An ID, `@handle` or email address, or the start of a name or username.",
        "ali",
        maxLength=MAX_NAME,
    ),
    "status": described(
        "Status of the case. `waiting` means open or appealed.", "waiting", enum=[*STATUSES, ""]
    ),
    "targetType": described("Type of the content.", "event", enum=[*TARGET_TYPES, ""]),
    "targetId": described("ID of the content or the changed record.", _UUID, format="id"),
    "ownerId": described(
        "ID of the account that is responsible for the content.", _UUID, format="id"
    ),
    "actorId": described("ID of the user who acted.", _UUID, format="id"),
    "organizationId": described("ID of the organization whose team acted.", _UUID, format="id"),
    "caseId": described("ID of the moderation case.", _UUID, format="id"),
    "action": described("Name of the action.", "case.decide", format="id"),
}


def one_of(name: str, value: str | None, choices: Sequence[str]) -> str | None:
    """Return a filter's value, or ``None`` if it is empty. Raise `InvalidError` if unknown."""
    if value and value not in choices:
        raise InvalidError(f"{name}: expected one of {', '.join(choices)}", field=name)
    return value or None
