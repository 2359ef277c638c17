import pytest

from services.kit.runtime.settings import Settings, SettingsError, load

GOOD = {
    "PORT": "9000",
    "HOST": "localhost:8080",
    "KEYCLOAK_URL": "http://k:1",
    "TOKEN_ISSUER": "http://auth.x/realms/r",
    "AMQP_URL": "amqp://b",
}


def test_every_wrong_variable_is_named_at_once() -> None:
    with pytest.raises(SettingsError) as caught:
        load(Settings, {**GOOD, "PORT": "x", "LOG_LEVEL": "loud", "TOKEN_ISSUER": ""})
    words = str(caught.value)
    assert all(name in words for name in ("PORT", "LOG_LEVEL", "TOKEN_ISSUER"))
    assert load(Settings, GOOD).public_url("media") == "http://media.localhost:8080"
