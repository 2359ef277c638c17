"""Tests of the installation's branding in emails and push messages."""

from html import unescape

import msgspec
import pytest

from notifications.email_samples import APP_URL, sample_emails, sample_items
from notifications.test_mails import mailer
from own_branding import BRANDING, NAME, is_logo
from services.contracts.branding import Colors
from services.kit.runtime.clock import utc_now
from services.notifications.application import templates
from services.notifications.application.calendar_file import calendar_file
from services.notifications.application.layout import LOGO_SIZE
from services.notifications.application.web_push import WebPushPayload
from services.notifications.domain import Event

pytestmark = pytest.mark.usefixtures("own_branding")


def test_every_email_has_the_branding_instead_of_the_defaults() -> None:
    for name, content in sample_emails("en").items():
        everything = f"{content.subject} {content.text} {content.html}"
        for default in ("EvenToNight", "{site}", Colors().fill, Colors().on_light):
            assert default not in everything, name
        assert "<b>" not in content.html, name
        assert NAME in unescape(content.html), name
        assert BRANDING.colors.fill in content.html, name
        # A campaign is sent in the name of its organizer.
        has_logo = name != "campaign"
        logos = [image.content for image in content.images if image.name == "logo"]
        assert any(is_logo(logo, LOGO_SIZE) for logo in logos) == has_logo, name
        assert ('src="cid:logo"' in content.html) == has_logo, name


def test_stored_language_that_is_not_offered_gets_the_default() -> None:
    item = sample_items()["order-confirmed"]
    content = templates.transactional_email(item, "de-CH", APP_URL)
    assert '<html lang="it"' in content.html
    assert f"{APP_URL}it/" in content.text


def test_sender_name_defaults_to_the_site_name() -> None:
    content = templates.transactional_email(sample_items()["order-confirmed"], "en", APP_URL)
    branding = msgspec.structs.replace(BRANDING, name="Luna")
    message = mailer(1, mail_sender_name="", branding=branding).message("a@b.it", content, None)
    assert message.startswith(b"From: Luna <")


def test_calendar_file_and_push_title_have_the_site_name() -> None:
    file = calendar_file("e", Event(date="2030-05-01T20:00:00"), APP_URL, utc_now())
    assert file is not None
    assert b"EvenToNight" not in file.content
    assert WebPushPayload("body", "tag", "like").title == NAME
