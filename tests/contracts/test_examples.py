"""What API documents offer to be sent is taken as it stands."""

import json
import uuid
from typing import Any

import pytest

from client import Client
from services import catalogue


def offered(service: str, method: str, path: str) -> dict[str, Any]:
    """Return a body made of its fields' examples, as the docs page makes it."""
    document = json.loads(catalogue.openapi(service))
    schemas = document["components"]["schemas"]

    def example(schema: dict[str, Any]) -> Any:
        if "$ref" not in schema:
            return schema.get("examples", [None])[0]
        fields = schemas[schema["$ref"].rpartition("/")[2]]["properties"]
        return {name: example(field) for name, field in fields.items()}

    (content,) = document["paths"][path][method]["requestBody"]["content"].values()
    found: dict[str, Any] = example(content["schema"])
    return found


async def test_offered_bodies_are_taken(product: Client) -> None:
    # Names are given once only, and other tests take what is offered, too.
    new = {"username": f"alba-{uuid.uuid4()}", "email": f"{uuid.uuid4()}@example.com"}
    body = offered("users", "post", "/register") | new
    answer = await product.users("POST", "/register", json=body)
    assert answer.status_code == 201, answer.text
    user_id = answer.json()["id"]
    token = answer.json()["accessToken"]
    organizer = await product.register("organization")
    event_id = await product.create_event(organizer, status="DRAFT")
    member = {"Authorization": f"Bearer {token}"}
    for ask, service, path, headers in (
        (product.users, "users", "/{user_id}", member),
        (product.interactions, "interactions", "/users/{user_id}/privacy", member),
        (product.events, "events", "/feed/muted", member),
        (product.users, "users", "/{user_id}/password", member),
        (product.events, "events", "/{event_id}", organizer.auth),
    ):
        place = path.format(user_id=user_id, event_id=event_id)
        answer = await ask("PUT", place, json=offered(service, "put", path), headers=headers)
        assert answer.is_success, (path, answer.text)
    event = json.loads(offered("events", "post", "/")["event"])
    answer = await product.post_event(organizer, **{**event, "creatorId": organizer.id})
    assert answer.status_code == 201, answer.text
    await product.sell(
        organizer, event_id, **offered("ticketing", "post", "/events/{event_id}/ticket-types")
    )


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
def test_no_document_forbids_the_empty_field_of_a_form(service: str) -> None:
    """Services read an optional text without a value as one that is not given."""
    forbidding = [
        parameter["name"]
        for operations in json.loads(catalogue.openapi(service))["paths"].values()
        for operation in operations.values()
        for parameter in operation.get("parameters", ())
        if parameter["in"] == "query"
        and not parameter.get("required")
        and _forbids_empty(parameter["schema"])
    ]
    assert forbidding == []


def _forbids_empty(schema: dict[str, Any]) -> bool:
    return schema.get("type") == "string" and (
        schema.get("format") in {"uuid", "date", "date-time", "email", "uri"}
        or schema.get("minLength", 0) > 0
        or "" not in schema.get("enum", [""])
    )
