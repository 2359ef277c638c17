"""A credential that is set on Keycloak's pages ends the older sessions and is emailed, once."""

from unittest.mock import patch

from client import PASSWORD, random_ip_header
from in_process.backend import Backend
from security.steps import notice_email
from services.contracts.security import NoticeKind
from services.kit.runtime import security_log
from services.kit.runtime.clock import utc_now
from services.users.application.security.credential_changes import CredentialChanges
from services.users.application.security.models import PASSKEY, CredentialChange


async def test_change_is_handled_after_an_outage_and_not_again_after_a_restart(
    backend: Backend,
) -> None:
    person = await backend.register()
    notices = backend.dependency("users", "security_notices")
    keycloak = notices.accounts
    subject = f"subject of {person.id}"
    account = keycloak.accounts[subject]
    changes = CredentialChanges(accounts=keycloak, notices=notices)
    keycloak.unavailable = True
    try:
        keycloak.changes.append(
            CredentialChange(
                id=person.id, subject=subject, session="own", type=PASSKEY, occurred_at=utc_now()
            )
        )
        account.sessions.append("own")
        await changes.poll()
    finally:
        keycloak.unavailable = False
    await changes.poll()
    assert account.sessions == ["own"]
    await notice_email(backend, person, NoticeKind.TWO_FACTOR_ENABLED)

    await backend.users("POST", "/login", json={"username": person.username, "password": PASSWORD})
    await CredentialChanges(accounts=keycloak, notices=notices).poll()
    assert len(account.sessions) == 2


async def test_password_change_is_emailed(backend: Backend) -> None:
    person = await backend.register()
    body = dict.fromkeys(("currentPassword", "newPassword", "confirmPassword"), PASSWORD)
    await backend.users("PUT", f"/{person.id}/password", json=body, headers=person.auth)
    await notice_email(backend, person, NoticeKind.PASSWORD_CHANGED)


async def test_sign_ins_are_logged_by_id_and_without_the_typed_name(backend: Backend) -> None:
    person = await backend.register()
    with patch.object(security_log, "event") as event:
        for name, password in ((PASSWORD, "x"), (person.email, "x"), (person.email, PASSWORD)):
            body = {"username": name, "password": password}
            await backend.users("POST", "/login", json=body, headers=random_ip_header())
    lines = [(call.args[0], call.kwargs["account_id"]) for call in event.call_args_list]
    assert [line for line in lines if line[0].startswith("sign")] == [
        ("sign-in failed", None),
        ("sign-in failed", person.id),
        ("signed in", person.id),
    ]
    assert person.email not in str(event.call_args_list)
    assert PASSWORD not in str(event.call_args_list)
