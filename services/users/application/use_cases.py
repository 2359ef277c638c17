"""The container for the use cases of the users service."""

from dataclasses import dataclass

from services.kit.storage.intents import RecoveryHandler
from services.users.application import models
from services.users.application.account_deletion import AccountDeletion
from services.users.application.api_keys.use_cases import ApiKeyUseCases
from services.users.application.audit_log import AuditLog
from services.users.application.exports import Exports
from services.users.application.mail_recipients import Contacts
from services.users.application.moderation.adverse_actions import AdverseActions
from services.users.application.moderation.queue_emails import QueueEmails
from services.users.application.passwords import PasswordUseCases
from services.users.application.profiles import ProfileUseCases
from services.users.application.receipts import Receipts
from services.users.application.security.deletion_requests import DeletionRequests
from services.users.application.security.email_updates import EmailUpdates
from services.users.application.security.notices import SecurityNotices
from services.users.application.security.second_factors import SecondFactors
from services.users.application.security.step_up import StepUp
from services.users.application.sign_in import SignInUseCases


@dataclass(frozen=True, kw_only=True)
class UseCases:
    """The use cases that HTTP handlers, message handlers and crash recovery call."""

    profiles: ProfileUseCases
    sign_in: SignInUseCases
    passwords: PasswordUseCases
    account_deletion: AccountDeletion
    deletion_requests: DeletionRequests
    email_updates: EmailUpdates
    contacts: Contacts
    exports: Exports
    receipts: Receipts
    audit_log: AuditLog
    api_keys: ApiKeyUseCases
    queue_emails: QueueEmails
    adverse_actions: AdverseActions
    step_up: StepUp
    second_factors: SecondFactors
    security_notices: SecurityNotices

    def recovery_handlers(self) -> dict[str, RecoveryHandler]:
        """Return the handlers that complete operations interrupted by a crash, by kind."""
        return {
            models.REGISTRATION: self.sign_in.recover_registration,
            models.REMOVAL: self.account_deletion.recover,
            models.PASSWORD: self.passwords.recover,
            models.EMAIL: self.email_updates.recover,
            models.AVATAR: self.profiles.avatar.recover,
        }
