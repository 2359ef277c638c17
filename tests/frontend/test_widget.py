"""The widget's script. web/e2e/widget.spec.ts tests its behaviour."""

import json
import re
from pathlib import Path

from services.contracts.branding import Branding, Colors
from services.frontend.application.branding import branded_widget

STYLES = Path(__file__).parents[2] / "web/src/widget/styles.css"


def test_widget_gets_offered_languages_and_every_colour_of_its_style_sheet() -> None:
    branding = Branding(
        colors=Colors(fill="#112233"), default_language="it", languages=("it", "de")
    )
    prefix, _, script = branded_widget(b"run()", branding).decode().partition(";")
    settings = json.loads(prefix.removeprefix("const WIDGET_BRANDING="))
    assert script == "run()"
    assert (settings["defaultLanguage"], settings["languages"]) == ("it", ["it", "de"])
    assert settings["colors"]["--fill"] == "#112233"

    styles = STYLES.read_text(encoding="utf-8")
    used = set(re.findall(r"var\((--[\w-]+)", styles))
    declared = set(re.findall(r"(--[\w-]+):", styles))
    assert used - declared == set(settings["colors"])
