"""The use cases of users together, wired on their ports."""

from typing import TypedDict

from services.kit.pictures import Pictures
from services.kit.storage.intents import RecoveryHandler
from services.kit.storage.ports import Intents, Outbox, Transaction
from services.users.application import ports
from services.users.application.account_deletion import AccountDeletion
from services.users.application.exports import Exports
from services.users.application.mail_recipients import Contacts
from services.users.application.passwords import PasswordUseCases
from services.users.application.profiles import AccountUseCases, Addresses
from services.users.application.receipts import Receipts
from services.users.application.sign_in import SignInUseCases
from services.users.application.throttle import Throttle


class Stores(TypedDict):
    """Where users and what was promised of them are written, in one transaction."""

    users: ports.Users
    outbox: Outbox
    intents: Intents
    transaction: Transaction


class UseCases:
    """What the service does; HTTP handlers ask for each use case by its name here."""

    def __init__(  # noqa: PLR0913 - wiring names its parts one by one
        self,
        stores: Stores,
        *,
        accounts: ports.Accounts,
        verifier: ports.Verifier,
        pictures: Pictures,
        addresses: Addresses,
        throttle: Throttle,
        reset_requests: ports.ResetRequests,
        exports: Exports,
        receipts: Receipts,
        verifies_new: bool,
    ) -> None:
        self.accounts = AccountUseCases(**stores, pictures=pictures, addresses=addresses)
        self.sign_in = SignInUseCases(
            **stores, accounts=accounts, verifier=verifier, addresses=addresses, throttle=throttle
        )
        self.passwords = PasswordUseCases(
            users=stores["users"],
            intents=stores["intents"],
            accounts=accounts,
            throttle=throttle,
            reset_requests=reset_requests,
            verifies_new=verifies_new,
        )
        self.account_deletion = AccountDeletion(
            **stores, accounts=accounts, receipts=receipts, throttle=throttle
        )
        self.contacts = Contacts(stores["users"], accounts)
        self.exports = exports
        self.receipts = receipts

    def recovery_handlers(self) -> dict[str, RecoveryHandler]:
        """Return the recovery handler of each kind of intent."""
        return {
            ports.REGISTRATION: self.sign_in.recover_registration,
            ports.REMOVAL: self.account_deletion.recover,
            ports.PASSWORD: self.passwords.recover,
            ports.AVATAR: self.accounts.avatar.recover,
        }
