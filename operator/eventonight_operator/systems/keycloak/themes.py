"""Resets a realm's theme after its field was removed from the spec.

A theme that the spec never named is left alone, so a realm attribute lists the declared ones.
"""

from typing import Final

from eventonight_operator.engine.plan import Action, Fields
from eventonight_operator.spec import Realm
from eventonight_operator.systems.keycloak.api import NAME

KIND: Final = "themes"
ATTRIBUTE: Final = "eventonight.io/themes"
SETTINGS: Final = ("loginTheme", "emailTheme", "accountTheme")


def declared(realm: Realm) -> dict[str, str]:
    """Return the themes that the spec names, by Keycloak's name for the setting."""
    themes = (realm.login_theme, realm.email_theme, realm.account_theme)
    return {setting: theme for setting, theme in zip(SETTINGS, themes, strict=True) if theme}


def record(realm: Realm) -> dict[str, str]:
    """Return the realm attribute that lists the declared themes, if there are any."""
    return {ATTRIBUTE: ",".join(themes)} if (themes := declared(realm)) else {}


def plan(realm: Realm, observed: Fields) -> list[Action]:
    """Return the action that updates the attribute, and resets the themes that leave it."""
    recorded = set((observed.get("attributes") or {}).get(ATTRIBUTE, "").split(",")) & {*SETTINGS}
    if recorded == declared(realm).keys():
        return []
    # Keycloak uses its default theme for an empty name.
    resets = dict.fromkeys(recorded.difference(declared(realm)), "")
    return [Action(NAME, "update", KIND, realm.name, fields=resets)]
