"""Applies the installation's branding to the built web app (ADR 143)."""

import base64
import json
import re
from html import escape
from typing import Final

from services.contracts.branding import Branding
from services.frontend.domain.pages import logo_path
from services.kit.logo import scaled_logo

MANIFEST: Final = "app.webmanifest"
WORKER: Final = "sw.js"
WIDGET: Final = "widget/v1.js"
# The line of web/public/sw.js that receives the branding.
WORKER_PLACEHOLDER: Final = 'const BRANDING = { name: "", version: "", files: [] };'
PNG_ICON_SIZES: Final = (180, 192, 512)
ICON_URL: Final = re.compile(r'(?<=href=")/icon[^"]+')
# The header shows the logo at 32 CSS pixels.
HEADER_LOGO_SIZE: Final = 96


def branded_shell(shell: str, branding: Branding) -> str:
    """Add the settings that web/src/kit/branding.ts reads, and the colours, to the HTML shell."""
    settings = {
        "name": branding.name,
        "logo": logo_path(branding),
        "defaultCity": branding.default_city,
        "defaultLanguage": branding.default_language,
        "languages": branding.languages,
        "version": branding.version,
    }
    html = f'<meta name="branding" content="{escape(json.dumps(settings, ensure_ascii=False))}">'
    if branding.has_own_colors:
        colors = branding.colors
        # The selector is more specific than that of tokens.css, so their order does not matter.
        html += (
            f"<style>html:root{{--lamp:{colors.fill};--lamp-strong:{colors.fill_hover};"
            f"--on-lamp:{colors.on_fill};--accent-light:{colors.on_light};"
            f"--accent-dark:{colors.on_dark}}}</style>"
        )
    if branding.logo:
        # Browsers fetch an icon again only if its URL changes.
        shell = ICON_URL.sub(rf"\g<0>?v={branding.version}", shell)
    return shell.replace("</head>", f"{html}</head>", 1)


def branded_manifest(manifest: bytes, branding: Branding) -> bytes:
    """Return the web manifest with the installation's name and icons."""
    content = {"name": branding.name, "short_name": branding.name, **json.loads(manifest)}
    if branding.logo:
        for icon in content["icons"]:
            icon["src"] += f"?v={branding.version}"
            # Android crops a maskable icon, and a logo need not have a margin.
            icon.pop("purpose", None)
    return json.dumps(content).encode()


def branded_worker(script: bytes, branding: Branding) -> bytes:
    """Return the service worker. Browsers replace the cached shell when this script changes."""
    files = [logo_path(branding)] if branding.logo else []
    settings = json.dumps({"name": branding.name, "version": branding.version, "files": files})
    return script.replace(WORKER_PLACEHOLDER.encode(), f"const BRANDING = {settings};".encode())


def branded_widget(script: bytes, branding: Branding) -> bytes:
    """Return the widget's script with the settings that web/src/widget/site.ts reads."""
    colors = branding.colors
    settings = {
        "languages": branding.languages,
        "defaultLanguage": branding.default_language,
        "colors": {
            "--fill": colors.fill,
            "--fill-hover": colors.fill_hover,
            "--on-fill": colors.on_fill,
            "--on-light": colors.on_light,
            "--on-dark": colors.on_dark,
        },
    }
    return f"const WIDGET_BRANDING={json.dumps(settings)};".encode() + script


def logo_files(branding: Branding) -> dict[str, bytes]:
    """Return the header's logo and the replacements of the built-in icons, by file name."""
    logo = branding.logo
    if not logo:
        return {}
    data_url = f"data:image/png;base64,{base64.b64encode(scaled_logo(logo, 192)).decode()}"
    svg = (
        '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 192 192">'
        f'<image width="192" height="192" href="{data_url}"/></svg>'
    )
    return {
        logo_path(branding).removeprefix("/"): scaled_logo(logo, HEADER_LOGO_SIZE),
        "favicon.ico": scaled_logo(logo, 32, "ICO"),
        "icon.svg": svg.encode(),
        **{f"icon-{size}.png": scaled_logo(logo, size) for size in PNG_ICON_SIZES},
    }
