import pytest

from services.kit.runtime.settings import Settings, SettingsError, load

VALID_ENVIRONMENT = {
    "PORT": "9000",
    "HOST": "localhost:8080",
    "KEYCLOAK_URL": "http://k:1",
    "TOKEN_ISSUER": "http://auth.x/realms/r",
    "AMQP_URL": "amqp://b",
}


def test_settings_error_lists_every_invalid_variable() -> None:
    with pytest.raises(SettingsError) as caught:
        load(Settings, {**VALID_ENVIRONMENT, "PORT": "x", "LOG_LEVEL": "loud", "TOKEN_ISSUER": ""})
    message = str(caught.value)
    assert all(name in message for name in ("PORT", "LOG_LEVEL", "TOKEN_ISSUER"))
    assert load(Settings, VALID_ENVIRONMENT).public_url("media") == "http://media.localhost:8080"
