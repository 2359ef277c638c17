"""Replaces the keys with which a realm signs and encrypts tokens, cookies and emailed links."""

from eventonight_operator.systems.keycloak.api import Admin

PROVIDER_TYPE = "org.keycloak.keys.KeyProvider"
# The settings of a generated key, without the key material.
SETTINGS = frozenset(
    {"priority", "enabled", "active", "algorithm", "keyUse", "keySize", "secretSize"}
    | {"ecdsaEllipticCurveKey", "eddsaEllipticCurveKey", "ecdhEllipticCurveKey", "ecdhAlgorithm"}
)


async def replace(admin: Admin) -> list[str]:
    """Replace each key that Keycloak generated. Return one line of report for each provider."""
    realm = admin.connection.realm_name
    lines = []
    for provider in await admin.read("components", type=PROVIDER_TYPE):
        if not provider["providerId"].endswith("-generated"):
            lines.append(f"{realm}: NOT replaced, because it was imported: {provider['name']}")
            continue
        fields = {key: provider[key] for key in ("name", "parentId", "providerId", "providerType")}
        config = {key: value for key, value in provider["config"].items() if key in SETTINGS}
        # Create first, so that an interruption never leaves the realm without a key.
        await admin.call("POST", "components", {**fields, "config": config})
        await admin.call("DELETE", f"components/{provider['id']}")
        lines.append(f"{realm}: replaced {provider['name']}")
    return lines
