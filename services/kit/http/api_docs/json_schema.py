"""Generates the JSON Schemas of the API documents with msgspec.

Litestar's own generator drops class docstrings and the formats of nested annotations.
"""

import inspect
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

import msgspec
from litestar.datastructures import UploadFile
from litestar.openapi.spec import Reference, Schema
from litestar.plugins import OpenAPISchemaPlugin
from litestar.typing import FieldDefinition

from services.kit.runtime.docstrings import dedented

REF = "#/components/schemas/{name}"


class Variants(NamedTuple):
    """A response type, and the subclass that describes it for each value of its `type` field."""

    base: type
    by_tag: Mapping[str, type]


class StructSchemas(OpenAPISchemaPlugin):
    """Collects the structs that routes use, and lets Litestar emit only references to them."""

    def __init__(self, variants: Sequence[Variants]) -> None:
        self._variants = variants
        self._structs = [struct for union in variants for struct in union.by_tag.values()]

    def is_plugin_supported_field(self, field_definition: FieldDefinition) -> bool:
        """Return whether a request or response type is a struct."""
        return not field_definition.is_union and field_definition.is_subclass_of(msgspec.Struct)

    def to_openapi_schema(
        self, field_definition: FieldDefinition, schema_creator: object
    ) -> Schema:
        """Record a struct, and return a reference to its schema."""
        del schema_creator
        self._structs.append(field_definition.annotation)
        return Schema(all_of=[Reference(reference(field_definition.annotation))])

    def schemas(self, *extra_types: type) -> dict[str, Any]:
        """Return the schemas of the recorded structs and of `extra_types`, by name."""
        schemas = components([*self._structs, *extra_types])
        for base, by_tag in self._variants:
            mapping = {tag: reference(struct) for tag, struct in by_tag.items()}
            schemas[base.__name__] = {
                "description": inspect.getdoc(base),
                "oneOf": [{"$ref": target} for target in mapping.values()],
                "discriminator": {"propertyName": "type", "mapping": mapping},
            }
        return schemas


def reference(named_type: type) -> str:
    """Return the `$ref` value of a type. Type names must be unique within a document."""
    return REF.format(name=named_type.__name__)


def components(types: Iterable[type]) -> dict[str, Any]:
    """Return the schemas of the types and of all types nested in them, by name."""
    _, schemas = msgspec.json.schema_components(list(types), schema_hook=_file, ref_template=REF)
    return {name: simplified(dedented(schema)) for name, schema in schemas.items()}


def simplified(node: Any) -> Any:
    """Rewrite part of a document into the equivalent form that client generators handle best."""
    if isinstance(node, list):
        return [simplified(item) for item in node]
    if not isinstance(node, dict):
        return node
    # Generators treat a property with a default as always present, but null values are omitted.
    result = {
        key: simplified(value)
        for key, value in node.items()
        if key != "default" or value is not None
    }
    # msgspec declares this for a set, but accepts duplicates when it decodes one.
    result.pop("uniqueItems", None)
    if len(result.get("allOf", ())) == 1:
        result |= result.pop("allOf")[0]
    if "enum" in result and all(isinstance(value, str) for value in result["enum"]):
        result.setdefault("type", "string")
    return result


def _file(custom_type: type) -> dict[str, Any]:
    """Describe an upload. A msgspec schema hook must raise `NotImplementedError` otherwise."""
    if custom_type is not UploadFile:
        raise NotImplementedError
    return {"type": "string", "format": "binary", "contentMediaType": "application/octet-stream"}
