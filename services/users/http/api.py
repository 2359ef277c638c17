"""Definition of the users API: routes, error format and parameter descriptions."""

from typing import TypedDict

from services.kit.http.api_docs.openapi import Parameters, described, integer_parameter
from services.kit.http.app import Api
from services.kit.http.client_address import TrustedProxies
from services.kit.http.download_links import DownloadLinks
from services.kit.http.error_responses import plain_text
from services.kit.identity.signing_keys import SigningKeys
from services.users.application.api_keys.use_cases import ApiKeyUseCases
from services.users.application.audit_log import AuditLog
from services.users.application.exports import Exports
from services.users.application.invitations import InvitationUseCases
from services.users.application.mail_recipients import Contacts
from services.users.application.moderation.administration import (
    AccountDirectory,
    CaseReader,
    Deciding,
)
from services.users.application.moderation.appeals import Appeals
from services.users.application.moderation.notice_emails import NoticeEmails
from services.users.application.moderation.reporting import Reporting
from services.users.application.operations import Operations
from services.users.application.passwords import PasswordUseCases
from services.users.application.profiles import ProfileUseCases, PublicUrls
from services.users.application.receipts import Receipts
from services.users.application.security.credential_changes import CredentialChanges
from services.users.application.security.deletion_requests import DeletionRequests
from services.users.application.security.email_changes import EmailChanges
from services.users.application.security.form_guard import FormGuard
from services.users.application.security.notices import SecurityNotices
from services.users.application.security.second_factors import SecondFactors
from services.users.application.security.sessions import Sessions
from services.users.application.security.step_up import StepUp
from services.users.application.security.support import Support
from services.users.application.security.team_policy import TeamPolicy
from services.users.application.sign_in import SignInUseCases
from services.users.application.teams import TeamUseCases
from services.users.domain import MAX_NAME, ROLES
from services.users.http.api_keys import ApiKeyController, look_up_api_key
from services.users.http.authentication import SessionController
from services.users.http.controllers import UserController
from services.users.http.cookie_sessions import BrowserSessionController
from services.users.http.moderation.admin import CaseController
from services.users.http.moderation.audit_log import AuditLogController, list_team_audit_log
from services.users.http.moderation.controllers import (
    AppealController,
    ReportController,
    compose_notice_email,
)
from services.users.http.moderation.parameters import MODERATION_PARAMETERS
from services.users.http.operations import OperationsController
from services.users.http.personal_data import PrivacyController, get_contact
from services.users.http.security.account import AccountSecurityController
from services.users.http.security.email_changes import EmailChangeController
from services.users.http.security.form_guard import guard_sign_in_form
from services.users.http.security.notices import SecurityNoticeController
from services.users.http.security.step_up import create_step_up_token
from services.users.http.security.support import SupportController
from services.users.http.security.team_policy import TeamPolicyController
from services.users.http.teams import (
    MembershipController,
    TeamController,
    get_membership,
    prepare_invitation_email,
)

PARAMETERS: Parameters = {
    **MODERATION_PARAMETERS,
    "user_id": described("The user's id.", "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10", format="id"),
    "organization_id": described(
        "The organization's user ID.", "3c7e2a90-5b1d-4e8f-a6c4-9d0b1f2e3a4b", format="id"
    ),
    "invitation_id": described(
        "The invitation's ID.", "8d4f6b12-0c3e-4a7d-b5f9-1e2c3d4a5b6c", format="id"
    ),
    "key_id": described("The API key's ID.", "5a2d8c31-9e47-4b60-8f1a-7c3e6d0b2a94", format="id"),
    "factor_id": described(
        "The second factor's ID.", "2e8b6c0d-1e2f-4a4b-9c7a-1c9e0b5d3f4a", format="id"
    ),
    "session_id": described("The session's ID.", "Zk3vQ8nT1xLw5RbH7mYc2dPa", format="id"),
    "notice_id": described(
        "The security notice's ID.", "7a1c9e0b5d3f4a2e8b6c0d1e2f3a4b5c", format="id"
    ),
    "queue": described("Name of the queue.", "media_queue", format="id"),
    "receipt_id": described(
        "Receipt ID, from the `Location` header of the account deletion response.",
        "9f2c4b7d1e6a4f0c8b3d5a7e9c1f2b4d",
        format="id",
    ),
    "role": described(
        "Return only users with this role. Omit it or leave it empty for all roles.",
        "organization",
        enum=[*ROLES, ""],
    ),
    "prefix": described(
        "Prefix of the username or display name. Case and accents are ignored.",
        "ali",
        maxLength=MAX_NAME,
        default="",
    ),
    "limit": described("Page size. The default is 10 and the maximum is 20.", 10)
    | integer_parameter(1),
    "offset": described("Number of users to skip.", 0) | integer_parameter(0),
}

API = Api(
    summary="Accounts, profiles, sign-in, teams and moderation.",
    routes=[
        PrivacyController,
        SessionController,
        BrowserSessionController,
        create_step_up_token,
        guard_sign_in_form,
        AccountSecurityController,
        SecurityNoticeController,
        UserController,
        EmailChangeController,
        TeamController,
        TeamPolicyController,
        MembershipController,
        ApiKeyController,
        OperationsController,
        ReportController,
        AppealController,
        CaseController,
        SupportController,
        AuditLogController,
        list_team_audit_log,
        compose_notice_email,
        get_contact,
        get_membership,
        look_up_api_key,
        prepare_invitation_email,
    ],
    legacy_error_format=plain_text,
    parameters=PARAMETERS,
)


class ModerationDependencies(TypedDict):
    """The use cases of the moderation routes."""

    reporting: Reporting
    appeals: Appeals
    notice_emails: NoticeEmails
    directory: AccountDirectory
    case_reader: CaseReader
    deciding: Deciding


class SignInDependencies(TypedDict):
    """The use cases of the routes for second factors, sessions and Keycloak's forms."""

    second_factors: SecondFactors
    login_sessions: Sessions
    form_guard: FormGuard
    credential_changes: CredentialChanges


class RouteDependencies(ModerationDependencies, SignInDependencies):
    """The objects that Litestar injects into route handlers, by argument name."""

    profiles: ProfileUseCases
    sign_in: SignInUseCases
    passwords: PasswordUseCases
    deletion_requests: DeletionRequests
    email_changes: EmailChanges
    contacts: Contacts
    exports: Exports
    download_links: DownloadLinks
    receipts: Receipts
    audit_log: AuditLog
    step_up: StepUp
    security_notices: SecurityNotices
    teams: TeamUseCases
    team_policy: TeamPolicy
    api_keys: ApiKeyUseCases
    invitations: InvitationUseCases
    urls: PublicUrls
    operations: Operations
    support: Support
    keys: SigningKeys
    trusted_proxies: TrustedProxies
