"""Settings and dependency wiring of the users service."""

from dataclasses import replace

from services.kit.audit import ReadAudit
from services.kit.caching.response_cache import BY_ID
from services.kit.database_context import DatabaseContext, PictureContext, PictureSettings
from services.kit.http import download_links
from services.kit.http.client_address import ProxyCount, TrustedProxies
from services.kit.http.cursors import Cursors
from services.kit.restore_hooks import Report, Restore, RestoreHooks
from services.kit.runtime.settings import Peers, parse_peers
from services.kit.service import Service
from services.kit.storage.shared_key import SharedKey
from services.users import messaging
from services.users.application.account_deletion import AccountDeletion, ProfileDeletion
from services.users.application.api_keys.revoker import KeyRevoker
from services.users.application.api_keys.use_cases import ApiKeyUseCases
from services.users.application.audit_log import AuditLog
from services.users.application.exports import Exports
from services.users.application.invitations import InvitationUseCases
from services.users.application.mail_recipients import Contacts
from services.users.application.models import EMAIL, REGISTRATION, REMOVAL
from services.users.application.moderation.account_lifecycle import AccountLifecycle
from services.users.application.moderation.administration import (
    AccountDirectory,
    CaseReader,
    Deciding,
)
from services.users.application.moderation.adverse_actions import AdverseActions
from services.users.application.moderation.appeals import Appeals
from services.users.application.moderation.case_writer import CaseWriter
from services.users.application.moderation.digests import Digests
from services.users.application.moderation.intake import Intake, Snapshots
from services.users.application.moderation.jobs import OUTCOME_EMAILS, ModerationJobs
from services.users.application.moderation.notice_emails import NoticeEmails
from services.users.application.moderation.queue_emails import QueueEmails
from services.users.application.moderation.reporting import Reporting
from services.users.application.operations import Operations
from services.users.application.passwords import PasswordUseCases
from services.users.application.profiles import ProfileUseCases, PublicUrls
from services.users.application.receipts import Receipts
from services.users.application.restore import AccountRecovery
from services.users.application.security.credential_changes import CredentialChanges
from services.users.application.security.deletion_requests import DeletionRequests
from services.users.application.security.email_changes import EmailChanges
from services.users.application.security.email_codes import EmailCodes
from services.users.application.security.email_updates import EmailUpdates
from services.users.application.security.form_guard import FormGuard
from services.users.application.security.notices import SecurityNotices
from services.users.application.security.second_factors import SecondFactors
from services.users.application.security.sessions import Sessions
from services.users.application.security.step_up import StepUp
from services.users.application.security.support import Support
from services.users.application.security.team_policy import TeamPolicy
from services.users.application.sign_in import SignInUseCases
from services.users.application.teams import TeamUseCases
from services.users.application.throttle import Throttle
from services.users.application.use_cases import UseCases
from services.users.gateways.content_sources import HttpContentSources
from services.users.gateways.export_archive import ZipArchive
from services.users.gateways.journey_accounts import SANDBOX_PATHS, JourneyKeycloak
from services.users.gateways.keycloak import Keycloak
from services.users.gateways.operations import BrokerQueues, HttpServiceProbes
from services.users.gateways.personal_data_sources import HttpPeers
from services.users.http.api import (
    API,
    ModerationDependencies,
    RouteDependencies,
    SignInDependencies,
)
from services.users.storage.accounts import (
    COLLECTION,
    INDEXES,
    MongoCounters,
    MongoDueDeletions,
    MongoReceipts,
    MongoResetRequests,
    MongoRestoredUsers,
    MongoUsers,
)
from services.users.storage.api_keys import API_KEY_INDEXES, MongoApiKeys
from services.users.storage.audit_log import AUDIT_INDEXES, MongoAuditEntries
from services.users.storage.email_changes import EMAIL_CHANGE_INDEXES, MongoEmailChanges
from services.users.storage.factor_resets import FACTOR_RESET_INDEXES, MongoFactorResets
from services.users.storage.moderation import (
    MODERATION_INDEXES,
    MongoCases,
    MongoDeletedAccounts,
    MongoQueueItems,
    MongoReports,
)
from services.users.storage.security_notices import NOTICE_INDEXES, MongoSecurityNotices
from services.users.storage.sign_in_records import SIGN_IN_INDEXES, MongoSignInRecords
from services.users.storage.teams import TEAM_INDEXES, MongoTeams

MODERATION_KEY = "moderation"


class Settings(PictureSettings, frozen=True, kw_only=True):
    """Settings of the users service."""

    peers: Peers
    trusted_hops: ProxyCount = 0
    send_verification: bool = True
    step_up_email_codes: bool = False
    contact_email: str = ""


def build(settings: Settings) -> Service:
    """Build the users service without opening any connections."""
    context = PictureContext("users", settings)
    keycloak = _build_keycloak(context, settings)
    teams = TeamUseCases(
        teams=MongoTeams(context.database),
        users=MongoUsers(context.database),
        key_revoker=KeyRevoker(keys=MongoApiKeys(context.database), outbox=context.outbox),
        outbox=context.outbox,
        transaction=context.database.transaction,
    )
    moderation_key = SharedKey(context.database, MODERATION_KEY)
    download_key = SharedKey(context.database, download_links.KEY_NAME)
    lifecycle = build_account_lifecycle(context, settings, keycloak, moderation_key)
    moderation_jobs = ModerationJobs(
        cases=lifecycle.cases,
        reports=lifecycle.reports,
        writer=lifecycle.writer,
        transaction=context.database.transaction,
    )
    use_cases = _build_use_cases(context, settings, keycloak, teams, lifecycle)
    email_changes = _build_email_changes(context, keycloak, lifecycle, use_cases.email_updates)
    sign_in = _build_sign_in(context, keycloak, use_cases)
    support = Support(
        users=MongoUsers(context.database),
        accounts=keycloak,
        teams=MongoTeams(context.database),
        resets=MongoFactorResets(context.database),
        notices=use_cases.security_notices,
        restrictions=context.restrictions,
        outbox=context.outbox,
        transaction=context.database.transaction,
    )
    return context.service(
        API,
        context.consumers(messaging.subscriptions, use_cases),
        export=use_cases.exports.export,
        dependencies=RouteDependencies(
            **_build_moderation(
                context,
                settings,
                lifecycle,
                moderation_jobs,
                use_cases,
                email_changes=email_changes,
            ),
            **sign_in,
            step_up=use_cases.step_up,
            security_notices=use_cases.security_notices,
            audit_log=use_cases.audit_log,
            profiles=use_cases.profiles,
            sign_in=use_cases.sign_in,
            passwords=use_cases.passwords,
            deletion_requests=use_cases.deletion_requests,
            email_changes=email_changes,
            contacts=use_cases.contacts,
            exports=use_cases.exports,
            download_links=download_links.DownloadLinks(Cursors(download_key)),
            receipts=use_cases.receipts,
            teams=teams,
            api_keys=use_cases.api_keys,
            team_policy=TeamPolicy(
                teams=teams.teams,
                accounts=keycloak,
                outbox=context.outbox,
                transaction=context.database.transaction,
            ),
            invitations=_build_invitations(context, use_cases.contacts),
            urls=use_cases.profiles.urls,
            operations=_build_operations(context, settings),
            support=support,
            keys=context.keys,
            trusted_proxies=TrustedProxies(settings.trusted_hops),
        ),
        checks={"keycloak": keycloak.ping},
        prepare=[moderation_key.prepare, download_key.prepare],
        jobs={
            "reset mails": use_cases.passwords.send_resets,
            "credential changes": sign_in["credential_changes"].run,
            "scheduled deletions": use_cases.deletion_requests.run,
            "second factor resets": support.run_resets,
            "measure expiry": moderation_jobs.run_expiry,
            "moderation backlog": moderation_jobs.run_monitor,
            "administrator emails": use_cases.queue_emails.run,
        },
        indexes={
            **INDEXES,
            **TEAM_INDEXES,
            **API_KEY_INDEXES,
            **MODERATION_INDEXES,
            **AUDIT_INDEXES,
            **FACTOR_RESET_INDEXES,
            **NOTICE_INDEXES,
            **EMAIL_CHANGE_INDEXES,
            **SIGN_IN_INDEXES,
        },
        memberships=teams,
        api_keys=use_cases.api_keys,
        recovery_handlers=use_cases.recovery_handlers(),
        cached={COLLECTION: BY_ID},
        restore_hooks=_build_restore_hooks(context, use_cases, keycloak),
    )


def _build_keycloak(context: DatabaseContext, settings: Settings) -> Keycloak:
    context.sandbox = replace(context.sandbox, paths=SANDBOX_PATHS)
    if not context.is_sandbox:
        return Keycloak.from_settings(context, settings)
    keycloak = JourneyKeycloak.from_settings(context, settings)
    context.sandbox = replace(context.sandbox, provision=keycloak.replace_account)
    return keycloak


def build_account_lifecycle(
    context: DatabaseContext, settings: Settings, keycloak: Keycloak, key: SharedKey
) -> AccountLifecycle:
    """Build the part of moderation that registration, export and account deletion use."""
    database = context.database
    users = MongoUsers(database)
    cases = MongoCases(database)
    digests = Digests(key, key.original)
    writer = CaseWriter(
        cases=cases,
        queue_items=MongoQueueItems(database),
        users=users,
        restrictions=context.restrictions,
        outbox=context.outbox,
    )
    appeals = Appeals(
        users=users,
        cases=cases,
        contacts=Contacts(users=users, accounts=keycloak),
        writer=writer,
        digests=digests,
        transaction=database.transaction,
        contact_email=settings.contact_email,
    )
    return AccountLifecycle(
        cases=cases,
        reports=MongoReports(database),
        deleted_accounts=MongoDeletedAccounts(database),
        audit_entries=MongoAuditEntries(database),
        appeals=appeals,
        writer=writer,
        digests=digests,
    )


def _build_moderation(
    context: PictureContext,
    settings: Settings,
    lifecycle: AccountLifecycle,
    jobs: ModerationJobs,
    use_cases: UseCases,
    *,
    email_changes: EmailChanges,
) -> ModerationDependencies:
    database = context.database
    users = MongoUsers(database)
    cases = lifecycle.cases
    reports = lifecycle.reports
    sources = HttpContentSources(
        urls=parse_peers(settings.peers),
        media_url=settings.media_url,
        tokens=context.tokens,
        client=context.client,
    )
    snapshots = Snapshots(users=users, sources=sources, restrictions=context.restrictions)
    intake = Intake(
        cases=cases,
        reports=reports,
        deleted_accounts=lifecycle.deleted_accounts,
        sources=sources,
        writer=lifecycle.writer,
        transaction=database.transaction,
    )
    reporting = Reporting(
        users=users,
        cases=cases,
        reports=reports,
        snapshots=snapshots,
        intake=intake,
        throttle=Throttle(MongoCounters(database)),
        digests=lifecycle.digests,
        contact_email=settings.contact_email,
    )
    case_reader = CaseReader(cases=cases, reports=reports, teams=MongoTeams(database))
    return ModerationDependencies(
        reporting=reporting,
        appeals=lifecycle.appeals,
        notice_emails=NoticeEmails(
            reporting=reporting,
            appeals=lifecycle.appeals,
            security_notices=use_cases.security_notices,
            email_changes=email_changes,
            email_codes=use_cases.step_up.email_codes,
            queue_emails=use_cases.queue_emails,
            contacts=lifecycle.appeals.contacts,
            contact_email=settings.contact_email,
        ),
        directory=AccountDirectory(users=users, cases=cases),
        case_reader=case_reader,
        deciding=Deciding(
            users=users,
            cases=cases,
            reader=case_reader,
            writer=lifecycle.writer,
            snapshots=snapshots,
            intake=intake,
            outcome_emails=context.chunked_job(OUTCOME_EMAILS, jobs.request_outcome_emails),
            digests=lifecycle.digests,
            transaction=database.transaction,
        ),
    )


def _build_email_changes(
    context: PictureContext, keycloak: Keycloak, moderation: AccountLifecycle, updates: EmailUpdates
) -> EmailChanges:
    database = context.database
    return EmailChanges(
        store=MongoEmailChanges(database),
        reservations=MongoEmailChanges(database),
        users=MongoUsers(database),
        accounts=keycloak,
        updates=updates,
        moderation=moderation,
        throttle=Throttle(MongoCounters(database)),
        digests=moderation.digests,
        outbox=context.outbox,
        intents=context.intents,
        transaction=database.transaction,
    )


def _build_sign_in(
    context: PictureContext, keycloak: Keycloak, use_cases: UseCases
) -> SignInDependencies:
    records = MongoSignInRecords(context.database)
    return SignInDependencies(
        second_factors=use_cases.second_factors,
        login_sessions=Sessions(accounts=keycloak, records=records),
        form_guard=FormGuard(
            users=MongoUsers(context.database),
            accounts=keycloak,
            records=records,
            throttle=use_cases.sign_in.throttle,
        ),
        credential_changes=CredentialChanges(accounts=keycloak, notices=use_cases.security_notices),
    )


def _build_invitations(context: PictureContext, contacts: Contacts) -> InvitationUseCases:
    return InvitationUseCases(
        teams=MongoTeams(context.database),
        users=MongoUsers(context.database),
        accounts=contacts.accounts,
        contacts=contacts,
        throttle=Throttle(MongoCounters(context.database)),
        restrictions=context.restrictions,
        outbox=context.outbox,
        transaction=context.database.transaction,
    )


def _build_api_keys(context: PictureContext, teams: TeamUseCases) -> ApiKeyUseCases:
    return ApiKeyUseCases(
        keys=MongoApiKeys(context.database),
        revoker=teams.key_revoker,
        memberships=teams,
        teams=MongoTeams(context.database),
        users=MongoUsers(context.database),
        counters=MongoCounters(context.database),
        outbox=context.outbox,
        transaction=context.database.transaction,
    )


def _build_operations(context: PictureContext, settings: Settings) -> Operations:
    urls = {context.name: f"http://127.0.0.1:{settings.port}", **parse_peers(settings.peers)}
    return Operations(
        services=HttpServiceProbes(urls=urls, tokens=context.tokens, client=context.client),
        queues=BrokerQueues(context.broker),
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
        profile_deletion=use_cases.deletion_requests.profile_deletion,
        outbox=context.outbox,
        transaction=context.database.transaction,
    )

    async def reapply_revocations(restore: Restore, report: Report) -> None:
        await MongoTeams(context.database).reapply_revocations(restore, report)
        await MongoApiKeys(context.database).reapply_revocations(restore, report)
        for user_id in await MongoEmailChanges(context.database).confirmed_user_ids():
            await use_cases.email_updates.reapply(user_id, report)
        await use_cases.security_notices.reapply_objections(restore, report)

    return RestoreHooks(
        intents=[REGISTRATION, REMOVAL, EMAIL],
        before_messages=MongoFactorResets(context.database).discard_restored,
        match_accounts=recovery.match_accounts,
        reapply_erasures=recovery.reapply_erasures,
        reapply_revocations=reapply_revocations,
        check_invariants=recovery.check_erasures,
    )


def _build_use_cases(
    context: PictureContext,
    settings: Settings,
    keycloak: Keycloak,
    teams: TeamUseCases,
    moderation: AccountLifecycle,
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
    email_changes = MongoEmailChanges(database)
    reset_requests = MongoResetRequests(database)
    receipts = Receipts(store=MongoReceipts(database), expected=(context.name, *peers.names))
    profiles = ProfileUseCases(
        users=users,
        pictures=context.pictures,
        restrictions=context.restrictions,
        outbox=context.outbox,
        intents=context.intents,
        transaction=database.transaction,
        urls=urls,
    )
    sign_in = SignInUseCases(
        users=users,
        accounts=keycloak,
        verifier=context.verifier,
        reservations=email_changes,
        moderation=moderation,
        outbox=context.outbox,
        intents=context.intents,
        transaction=database.transaction,
        urls=urls,
        throttle=throttle,
        records=MongoSignInRecords(database),
    )
    contacts = Contacts(users=users, accounts=keycloak)
    email_codes = EmailCodes(
        is_enabled=settings.step_up_email_codes,
        accounts=keycloak,
        teams=MongoTeams(database),
        contacts=contacts,
        counters=MongoCounters(database),
        digests=moderation.digests,
        outbox=context.outbox,
        transaction=database.transaction,
    )
    step_up = StepUp(users=users, accounts=keycloak, throttle=throttle, email_codes=email_codes)
    passwords = PasswordUseCases(
        users=users,
        intents=context.intents,
        accounts=keycloak,
        throttle=throttle,
        step_up=step_up,
        reset_requests=reset_requests,
        outbox=context.outbox,
        transaction=database.transaction,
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
        security=[
            MongoSecurityNotices(database),
            MongoSignInRecords(database),
            MongoFactorResets(database),
            email_changes,
            teams.key_revoker,
        ],
        moderation=moderation,
    )
    account_deletion = AccountDeletion(
        accounts=keycloak,
        intents=context.intents,
        transaction=database.transaction,
        receipts=receipts,
        moderation=moderation,
    )
    security_notices = SecurityNotices(
        store=MongoSecurityNotices(database),
        email_changes=email_changes,
        users=users,
        teams=MongoTeams(database),
        accounts=keycloak,
        contacts=contacts,
        digests=moderation.digests,
        outbox=context.outbox,
        transaction=database.transaction,
        contact_email=settings.contact_email,
    )
    email_updates = EmailUpdates(
        store=email_changes,
        users=users,
        accounts=keycloak,
        sign_in=sign_in,
        teams=teams,
        moderation=moderation,
        notices=security_notices,
        reset_requests=reset_requests,
        intents=context.intents,
        transaction=database.transaction,
    )
    deletion_requests = DeletionRequests(
        users=users,
        due_deletions=MongoDueDeletions(database),
        teams=MongoTeams(database),
        email_changes=email_changes,
        accounts=keycloak,
        notices=security_notices,
        profile_deletion=profile_deletion,
        account_deletion=account_deletion,
        transaction=database.transaction,
    )
    api_keys = _build_api_keys(context, teams)
    exports = Exports(
        users=users,
        accounts=keycloak,
        teams=teams,
        security=[security_notices, MongoSignInRecords(database), api_keys],
        moderation=moderation,
        peers=peers,
        archive=ZipArchive,
        read_audit=ReadAudit(outbox=context.outbox, transaction=database.transaction),
    )
    return UseCases(
        profiles=profiles,
        sign_in=sign_in,
        passwords=passwords,
        account_deletion=account_deletion,
        deletion_requests=deletion_requests,
        email_updates=email_updates,
        contacts=contacts,
        exports=exports,
        audit_log=AuditLog(moderation.audit_entries, MongoApiKeys(database)),
        api_keys=api_keys,
        adverse_actions=AdverseActions(
            users=users,
            cases=moderation.cases,
            writer=moderation.writer,
            transaction=database.transaction,
        ),
        receipts=receipts,
        queue_emails=QueueEmails(
            items=moderation.writer.queue_items,
            accounts=keycloak,
            contacts=contacts,
            teams=MongoTeams(database),
            counters=MongoCounters(database),
            restrictions=context.restrictions,
            outbox=context.outbox,
            transaction=database.transaction,
        ),
        step_up=step_up,
        second_factors=SecondFactors(
            accounts=keycloak,
            reset_requests=reset_requests,
            intents=context.intents,
            outbox=context.outbox,
            transaction=database.transaction,
        ),
        security_notices=security_notices,
    )
