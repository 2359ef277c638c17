"""How `spec.branding` is validated, gets accessible colours and reaches the services."""

import base64
import itertools
import json

import msgspec
import pytest

from cluster.resource_samples import BRANDING, DOCUMENT, changed, logo
from eventonight_operator import spec
from eventonight_operator.engine import colors
from eventonight_operator.engine.backup_environment import recover_variables
from eventonight_operator.engine.environment import variables_for
from eventonight_operator.engine.plan import diff
from eventonight_operator.spec.branding import LANGUAGES, MAX_LOGO_BYTES
from eventonight_operator.systems.keycloak.texts import LOCALES
from services.contracts.branding import Branding
from services.kit.runtime.settings import ServerSettings, SettingsError, load


def variables(declared: spec.Spec, service: str) -> dict[str, str]:
    return {item.name: item.value for item in variables_for(declared, service, address=str)}


def branded(section: object) -> spec.Spec:
    return spec.decode(changed("spec/branding", section)).spec


def received(section: object, service: str = "frontend") -> Branding:
    return load(ServerSettings, variables(branded(section), service)).branding


def test_every_service_receives_the_branding() -> None:
    (branding,) = {received(BRANDING, service["name"]) for service in DOCUMENT["spec"]["services"]}
    assert branding.name == "L'Onda & Città"
    assert branding.logo == base64.b64decode(BRANDING["logo"])
    assert branding.colors.on_light == "#0b3d91"
    assert branding.default_city == "Forlì"
    assert (branding.default_language, branding.languages) == ("it", ("de", "it"))


def test_operator_and_services_have_the_same_defaults() -> None:
    assert received({}) == Branding()
    assert set(LANGUAGES) == set(LOCALES)


def test_resource_without_branding_has_no_variable() -> None:
    assert "BRANDING" not in variables(spec.decode(DOCUMENT).spec, "frontend")


def test_default_language_is_the_first_offered_one() -> None:
    assert received({"languages": ["fr", "en"]}).default_language == "fr"


@pytest.mark.parametrize(
    ("sender_name", "expected"), [("EvenToNight", "Onda"), ("Tickets", "Tickets")]
)
def test_sender_name_follows_the_branding_unless_it_is_set(sender_name: str, expected: str) -> None:
    document = changed("spec/identity/realm/mail/senderName", sender_name)
    document["spec"]["branding"] = {"name": "Onda"}
    assert variables(spec.decode(document).spec, "notifications")["MAIL_SENDER_NAME"] == expected


@pytest.mark.parametrize(
    ("value", "field"),
    [
        ({"colors": {"fill": "red;}"}}, "colors.fill"),
        ({"languages": ["pl", "en"]}, "languages"),
        ({"languages": ["it"]}, "default_language"),
    ],
)
def test_service_rejects_invalid_variable_and_names_field(value: object, field: str) -> None:
    with pytest.raises(SettingsError, match=f"BRANDING: .*{field}"):
        load(ServerSettings, {"PORT": "1", "HOST": "a", "BRANDING": json.dumps(value)})


def test_logo_with_damaged_pixels_is_rejected() -> None:
    content = bytearray(base64.b64decode(logo()))
    content[41:141] = bytes(100)
    with pytest.raises(spec.ResourceError, match=r"spec\.branding: logo must"):
        branded({"logo": base64.b64encode(content).decode()})


def test_logo_of_any_length_is_accepted_up_to_the_limit() -> None:
    content = base64.b64decode(logo())

    def padded(size: int) -> dict[str, str]:
        """Insert a private chunk, whose checksum the decoder ignores after the pixels."""
        length = size - len(content) - 12
        chunk = length.to_bytes(4) + b"prVt" + bytes(length + 4)
        return {"logo": base64.b64encode(content[:-12] + chunk + content[-12:]).decode()}

    for size in range(MAX_LOGO_BYTES - 2, MAX_LOGO_BYTES + 1):
        assert len(variables(branded(padded(size)), "frontend")["BRANDING"]) < 128 * 1024
    with pytest.raises(spec.ResourceError, match=r"branding\.logo"):
        branded(padded(MAX_LOGO_BYTES + 3))


def test_recovery_job_gets_the_name_without_the_logo() -> None:
    job = recover_variables(branded(BRANDING), namespace="a", orphaned_payments="List")
    (value,) = {variable.value for variable in job if variable.name.endswith("_BRANDING")}
    branding = msgspec.json.decode(value, type=Branding)
    assert (branding.name, branding.logo) == (BRANDING["name"], b"")


def test_description_of_a_changed_logo_is_short() -> None:
    key = ("Deployment", "users")
    (action,) = diff("workloads", {key: {"env": "a" * 80_000}}, {key: {"env": "b" * 80_000}})
    assert len(str(action)) < 2_500


@pytest.mark.parametrize(
    ("first", "second", "ratio"),
    [("#000000", "#ffffff", 21), ("#ffffff", "#767676", 4.54), ("#ff0000", "#ffffff", 4)],
)
def test_contrast_matches_published_ratios(first: str, second: str, ratio: float) -> None:
    assert colors.contrast(first, second) == pytest.approx(ratio, abs=0.01)


def test_every_accent_color_gets_accessible_contrast() -> None:
    grid = itertools.product(range(0, 256, 51), repeat=3)
    greys = ([value] * 3 for value in range(110, 140))
    for accent in (None, *(f"#{bytes(rgb).hex()}" for rgb in (*grid, *greys))):
        derived = colors.derive(accent)
        for foreground, background, ratio in (
            (derived.on_fill, derived.fill, 4.5),
            (derived.on_fill, derived.fill_hover, 4.5),
            (derived.fill, colors.DARK_BACKGROUND, 3),
            (derived.fill, colors.LIGHT_BACKGROUND, 1.2),
            (derived.on_light, colors.LIGHT_BACKGROUND, 4.5),
            (derived.on_light, colors.WHITE, 4.5),
            (derived.on_dark, colors.DARK_BACKGROUND, 4.5),
        ):
            assert colors.contrast(foreground, background) >= ratio, (accent, derived)


def test_accent_color_with_enough_contrast_is_not_changed() -> None:
    derived = colors.derive("#E4007C")
    assert (derived.fill, derived.on_fill) == ("#e4007c", "#ffffff")
