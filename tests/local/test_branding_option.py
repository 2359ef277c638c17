"""The branding option of the local stack."""

import base64
from pathlib import Path

import pytest

from cluster.resource_samples import logo
from local import branding, configuration


@pytest.fixture
def file(tmp_path: Path) -> Path:
    (tmp_path / "logo.png").write_bytes(base64.b64decode(logo()))
    (tmp_path / "wide.png").write_bytes(base64.b64decode(logo((600, 200))))
    (tmp_path / "large.png").write_bytes(bytes(70_000))
    return tmp_path / "branding.yaml"


def test_branding_is_in_the_resource_until_cleared(tmp_path: Path, file: Path) -> None:
    file.write_text("name: Onda\nlogo: logo.png\n")
    branding.save_option(tmp_path, str(file))
    saved = configuration.load(state=tmp_path).resource.spec.branding
    assert saved is not None
    assert (saved.name, saved.logo) == ("Onda", logo())
    branding.save_option(tmp_path, "")
    assert configuration.load(state=tmp_path).resource.spec.branding is None


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ("accentColor: pink", "accentColor"),
        ("accentColor: #e4007c", "accentColor has no value"),
        ("colour: pink", "unknown field `colour`"),
        ("logo: missing.png", "logo: .*No such file"),
        ("logo: wide.png", "logo must be .* 512 by 512"),
        ("logo: large.png", "logo must not be above"),
        ("{languages: [it], defaultLanguage: en}", "defaultLanguage"),
        ("name: [", "branding: while parsing"),
    ],
)
def test_invalid_file_is_rejected_and_not_saved(
    tmp_path: Path, file: Path, content: str, message: str
) -> None:
    file.write_text(content)
    with pytest.raises(ValueError, match=message):
        branding.save_option(tmp_path, str(file))
    assert branding.spec_overrides(tmp_path) == {}
