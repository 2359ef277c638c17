"""Settings and dependency wiring of the users service."""

from services.kit.caching.response_cache import BY_ID
from services.kit.database_context import PictureContext, PictureSettings
from services.kit.http.client_address import ProxyCount, TrustedProxies
from services.kit.restore_hooks import RestoreHooks
from services.kit.runtime.settings import Peers, parse_peers
from services.kit.service import Service
from services.users import messaging
from services.users.application.account_deletion import AccountDeletion, ProfileDeletion
from services.users.application.exports import Exports
from services.users.application.invitations import InvitationUseCases
from services.users.application.mail_recipients import Contacts
from services.users.application.models import REGISTRATION, REMOVAL
from services.users.application.passwords import PasswordUseCases
from services.users.application.profiles import ProfileUseCases, PublicUrls
from services.users.application.receipts import Receipts
from services.users.application.restore import AccountRecovery
from services.users.application.sign_in import SignInUseCases
from services.users.application.teams import TeamUseCases
from services.users.application.throttle import Throttle
from services.users.application.use_cases import UseCases
from services.users.gateways.export_archive import ZipArchive
from services.users.gateways.keycloak import Keycloak
from services.users.gateways.personal_data_sources import HttpPeers
from services.users.http.api import API, RouteDependencies
from services.users.storage.accounts import (
    COLLECTION,
    INDEXES,
    MongoCounters,
    MongoReceipts,
    MongoResetRequests,
    MongoRestoredUsers,
    MongoUsers,
)
from services.users.storage.teams import TEAM_INDEXES, MongoTeams


class Settings(PictureSettings, frozen=True, kw_only=True):
    """Settings of the users service."""

    peers: Peers
    trusted_hops: ProxyCount = 0
    send_verification: bool = True


def build(settings: Settings) -> Service:
    """Build the users service without opening any connections."""
    context = PictureContext("users", settings)
    keycloak = Keycloak.from_settings(context, settings)
    teams = TeamUseCases(
        teams=MongoTeams(context.database),
        users=MongoUsers(context.database),
        transaction=context.database.transaction,
    )
    use_cases = _build_use_cases(context, settings, keycloak, teams)
    return context.service(
        API,
        context.consumers(messaging.subscriptions, use_cases),
        export=use_cases.exports.export,
        dependencies=RouteDependencies(
            profiles=use_cases.profiles,
            sign_in=use_cases.sign_in,
            passwords=use_cases.passwords,
            account_deletion=use_cases.account_deletion,
            contacts=use_cases.contacts,
            exports=use_cases.exports,
            receipts=use_cases.receipts,
            teams=teams,
            invitations=_build_invitations(context, use_cases.contacts),
            urls=use_cases.profiles.urls,
            keys=context.keys,
            trusted_proxies=TrustedProxies(settings.trusted_hops),
        ),
        checks={"keycloak": keycloak.ping},
        jobs=use_cases.passwords.jobs,
        indexes={**INDEXES, **TEAM_INDEXES},
        memberships=teams,
        recovery_handlers=use_cases.recovery_handlers(),
        cached={COLLECTION: BY_ID},
        restore_hooks=_build_restore_hooks(context, use_cases, keycloak),
    )


def _build_invitations(context: PictureContext, contacts: Contacts) -> InvitationUseCases:
    return InvitationUseCases(
        teams=MongoTeams(context.database),
        users=MongoUsers(context.database),
        contacts=contacts,
        throttle=Throttle(MongoCounters(context.database)),
        outbox=context.outbox,
        transaction=context.database.transaction,
    )


def _build_restore_hooks(
    context: PictureContext, use_cases: UseCases, keycloak: Keycloak
) -> RestoreHooks:
    recovery = AccountRecovery(
        users=MongoUsers(context.database),
        restored=MongoRestoredUsers(context.database),
        accounts=keycloak,
        sign_in=use_cases.sign_in,
        profile_deletion=use_cases.account_deletion.profile_deletion,
        outbox=context.outbox,
        transaction=context.database.transaction,
    )
    return RestoreHooks(
        intents=[REGISTRATION, REMOVAL],
        match_accounts=recovery.match_accounts,
        reapply_erasures=recovery.reapply_erasures,
        reapply_revocations=MongoTeams(context.database).reapply_revocations,
        check_invariants=recovery.check_erasures,
    )


def _build_use_cases(
    context: PictureContext, settings: Settings, keycloak: Keycloak, teams: TeamUseCases
) -> UseCases:
    database = context.database
    users = MongoUsers(database)
    urls = PublicUrls(media=settings.public_url("media"), users=settings.public_url("users"))
    peers = HttpPeers(
        urls=parse_peers(settings.peers),
        media_url=settings.media_url,
        tokens=context.tokens,
        client=context.client,
    )
    throttle = Throttle(counters=MongoCounters(database))
    receipts = Receipts(store=MongoReceipts(database), expected=(context.name, *peers.names))
    profiles = ProfileUseCases(
        users=users,
        pictures=context.pictures,
        outbox=context.outbox,
        intents=context.intents,
        transaction=database.transaction,
        urls=urls,
    )
    sign_in = SignInUseCases(
        users=users,
        accounts=keycloak,
        verifier=context.verifier,
        outbox=context.outbox,
        intents=context.intents,
        transaction=database.transaction,
        urls=urls,
        throttle=throttle,
    )
    passwords = PasswordUseCases(
        users=users,
        intents=context.intents,
        accounts=keycloak,
        throttle=throttle,
        reset_requests=MongoResetRequests(database),
        verify_new_accounts=settings.send_verification,
    )
    profile_deletion = ProfileDeletion(
        users=users,
        outbox=context.outbox,
        intents=context.intents,
        transaction=database.transaction,
        receipts=receipts,
        throttle=throttle,
        teams=MongoTeams(database),
    )
    account_deletion = AccountDeletion(
        users=users,
        accounts=keycloak,
        intents=context.intents,
        transaction=database.transaction,
        receipts=receipts,
        profile_deletion=profile_deletion,
    )
    contacts = Contacts(users=users, accounts=keycloak)
    exports = Exports(users=users, accounts=keycloak, teams=teams, peers=peers, archive=ZipArchive)
    return UseCases(
        profiles=profiles,
        sign_in=sign_in,
        passwords=passwords,
        account_deletion=account_deletion,
        contacts=contacts,
        exports=exports,
        receipts=receipts,
    )
