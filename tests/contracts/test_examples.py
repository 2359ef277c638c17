"""Checks that the services accept the example requests in their OpenAPI documents."""

import json
import uuid
from typing import Any

import httpx
import pytest

from client import Client
from in_process.backend import Backend
from services import catalogue


def example_body(service: str, method: str, path: str) -> dict[str, Any]:
    """Build a request body from the OpenAPI examples of its fields, as Swagger UI does."""
    document = json.loads(catalogue.openapi(service))
    schemas = document["components"]["schemas"]

    def example(schema: dict[str, Any]) -> Any:
        if "$ref" not in schema:
            return schema.get("examples", [None])[0]
        fields = schemas[schema["$ref"].rpartition("/")[2]]["properties"]
        return {name: example(field) for name, field in fields.items()}

    (content,) = document["paths"][path][method]["requestBody"]["content"].values()
    body: dict[str, Any] = example(content["schema"])
    return body


async def test_openapi_example_bodies_are_accepted(product: Client) -> None:
    # Usernames and email addresses must be unique, and other tests also use the examples.
    new = {"username": f"alba-{uuid.uuid4()}", "email": f"{uuid.uuid4()}@example.com"}
    body = example_body("users", "post", "/register") | new
    response = await product.users("POST", "/register", json=body)
    assert response.status_code == 201, response.text
    user_id = response.json()["id"]
    token = response.json()["accessToken"]
    organizer = await product.register("organization")
    event_id = await product.create_event(organizer, status="DRAFT")
    member = {"Authorization": f"Bearer {token}"}
    for send, service, path, headers in (
        (product.users, "users", "/{user_id}", member),
        (product.interactions, "interactions", "/users/{user_id}/privacy", member),
        (product.events, "events", "/feed/muted", member),
        (product.users, "users", "/{user_id}/password", member),
        (product.events, "events", "/{event_id}", organizer.auth),
    ):
        request_path = path.format(user_id=user_id, event_id=event_id)
        response = await send(
            "PUT", request_path, json=example_body(service, "put", path), headers=headers
        )
        assert response.is_success, (path, response.text)
    event = json.loads(example_body("events", "post", "/")["event"])
    response = await product.post_event(organizer, **{**event, "creatorId": organizer.id})
    assert response.status_code == 201, response.text
    await product.sell(
        organizer, event_id, **example_body("ticketing", "post", "/events/{event_id}/ticket-types")
    )


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
def test_openapi_allows_empty_value_for_optional_string_query_parameters(service: str) -> None:
    """Services treat an empty optional query parameter as absent."""
    forbidding = [
        parameter["name"]
        for operations in json.loads(catalogue.openapi(service))["paths"].values()
        for operation in operations.values()
        for parameter in operation.get("parameters", ())
        if parameter["in"] == "query"
        and not parameter.get("required")
        # An empty precondition is rejected, because ignoring it could cancel an event.
        and parameter["name"] != "ifStatus"
        and _forbids_empty(parameter["schema"])
    ]
    assert forbidding == []


def _forbids_empty(schema: dict[str, Any]) -> bool:
    return schema.get("type") == "string" and (
        schema.get("format") in {"uuid", "date", "date-time", "email", "uri"}
        or schema.get("minLength", 0) > 0
        or "" not in schema.get("enum", [""])
    )


async def test_openapi_example_bodies_of_money_routes_are_accepted(backend: Backend) -> None:
    organizer = await backend.register("organization")
    event_id = await backend.create_event(organizer)
    await backend.drain()

    async def send(method: str, path: str, order_id: str = "", **fields: Any) -> httpx.Response:
        url = path.format(user_id=organizer.id, event_id=event_id, order_id=order_id)
        body = example_body("ticketing", method, path) | fields
        return await backend.ticketing(method.upper(), url, json=body, headers=organizer.auth)

    for path in ("/organizations/{user_id}/seller", "/events/{event_id}/refund-policy"):
        response = await send("put", path)
        assert response.is_success, (path, response.text)
    response = await send("post", "/organizations/{user_id}/seller/onboarding")
    assert response.json()["code"] == "payouts-manual"
    type_id = await backend.sell(organizer, event_id)
    for path in ("/orders/{order_id}/return", "/orders/{order_id}/refund"):
        order = await backend.buy(organizer, type_id)
        response = await send("post", path, order["id"], ticketIds=order["ticketIds"])
        assert response.is_success, (path, response.text)
