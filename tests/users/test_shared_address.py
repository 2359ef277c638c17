"""The limits per IP address admit 500 guests on a venue's Wi-Fi (docs/rate-limits.md)."""

from contextlib import suppress

import pytest

from fakes import Clock
from services.contracts.errors import TooManyRequestsError, UnauthenticatedError
from services.users.application import throttle as limits
from services.users.application.throttle import RESET, VERIFICATION, Throttle
from users.fakes import Counters

VENUE = "203.0.113.7"
GUESTS = [f"guest{number}@example.com" for number in range(500)]


@pytest.fixture
def throttle() -> Throttle:
    return Throttle(Counters(Clock()))


async def test_each_guest_can_sign_up_mistype_request_emails_and_report(throttle: Throttle) -> None:
    for guest in GUESTS:
        for _ in range(3):
            await throttle.consume_registration_quota(VENUE, guest)
        with pytest.raises(UnauthenticatedError):
            async with throttle.attempt(guest, VENUE):
                raise UnauthenticatedError("wrong password")
        await throttle.consume_mail_quota(VERIFICATION, guest, VENUE)
        await throttle.consume_mail_quota(RESET, guest, VENUE)
        await throttle.consume_report_quota(VENUE, guest, None)
        await throttle.consume_report_quota(VENUE, None, guest)


async def test_rejected_requests_of_one_guest_do_not_use_up_the_venues_quotas(
    throttle: Throttle,
) -> None:
    for _ in range(max(limits.MAILS_PER_IP, limits.REPORTS_PER_IP) + 1):
        with suppress(TooManyRequestsError):
            await throttle.consume_mail_quota(RESET, "pest@example.com", VENUE)
        with suppress(TooManyRequestsError):
            await throttle.consume_report_quota(VENUE, "pest", None)
        with suppress(TooManyRequestsError):
            await throttle.consume_report_quota(VENUE, None, "pest@example.com")
    await throttle.consume_mail_quota(RESET, GUESTS[0], VENUE)
    await throttle.consume_report_quota(VENUE, "anna", None)
    await throttle.consume_report_quota(VENUE, None, GUESTS[0])


async def test_limited_ip_address_cannot_use_up_a_recipients_quota(throttle: Throttle) -> None:
    for number in range(limits.MAILS_PER_IP):
        await throttle.consume_mail_quota(RESET, f"{number}@example.com", VENUE)
    for _ in range(limits.MAILS_PER_RECIPIENT):
        with pytest.raises(TooManyRequestsError):
            await throttle.consume_mail_quota(RESET, GUESTS[0], VENUE)
    await throttle.consume_mail_quota(RESET, GUESTS[0], "198.51.100.1")


async def test_invitations_to_variants_of_an_address_share_one_quota(throttle: Throttle) -> None:
    for number in range(limits.MAILS_PER_RECIPIENT):
        await throttle.consume_invitation_quota("club", f"ada+{number}@example.com")
    with pytest.raises(TooManyRequestsError):
        await throttle.consume_invitation_quota("club", "a.da@example.com")
