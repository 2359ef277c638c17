"""Admin routes for the debts of sellers, and for the refunds and payouts that wait for them."""

from collections import Counter
from collections.abc import Iterable
from typing import Annotated

from litestar import get, post
from litestar.datastructures import State
from litestar.di import NamedDependency
from litestar.params import FromPath, FromQuery, JSONBody

from services.kit.http.admin import AdminController
from services.kit.http.api_docs.openapi import documented
from services.kit.http.app import Caller
from services.kit.http.paging import cursor_window, page_from_lookahead
from services.kit.http.schemas import CursorPage, ReasonsInput, View, about
from services.kit.identity.memberships import check_impartial
from services.ticketing.accounting.application.debt_cases import DebtCases, NamedCase, Ruling
from services.ticketing.accounting.application.payout_guard import PayoutGuard
from services.ticketing.accounting.domain.debts import DebtDecision
from services.ticketing.accounting.domain.identities import IdentityKind, shared_kinds
from services.ticketing.core.http.money_schemas import EXAMPLE_ID, MoneyView, money
from services.ticketing.core.http.parameters import Number

EXAMPLE_SELLER = f"seller_{EXAMPLE_ID}"

Cases = NamedDependency[DebtCases]


class DebtorView(View, frozen=True, kw_only=True):
    """A seller and its debts."""

    seller_id: Annotated[str, about("ID of the seller, which outlives its account.")]
    organizer_id: Annotated[str | None, about("User ID, unless the account was deleted.")] = None
    seller_name: Annotated[str | None, about("Legal name, or the name on its receipts.")] = None
    debts: Annotated[list[MoneyView], about("The debt in each currency, including held refunds.")]


class LinkedDebtorView(DebtorView, frozen=True, kw_only=True):
    """Another seller that has a debt and may be the same organization."""

    matches: Annotated[list[IdentityKind], about("What the two sellers have in common.")]


class DebtCaseView(DebtorView, frozen=True, kw_only=True):
    """A seller's debts, and what waits because of them."""

    fingerprint: Annotated[str, about("Identifies these amounts. Send it with the decision.")]
    needs_decision: Annotated[bool, about("True if something waits that was not reviewed yet.")]
    held_refund_count: Annotated[int, about("Number of held refunds. A case has at most 1,000.")]
    held_refunds: Annotated[list[MoneyView], about("Sum of these refunds in each currency.")]
    held_payouts: Annotated[list[MoneyView], about("Sum of the held payouts in each currency.")]
    linked_debtors: Annotated[list[LinkedDebtorView], about("Their debts also cause these holds.")]


class DebtCasePage(CursorPage[DebtCaseView], frozen=True, kw_only=True):
    """A page of debt cases."""

    items: Annotated[list[DebtCaseView], about("The cases on this page.")]


class DebtDecisionInput(ReasonsInput, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """An administrator's decision on a debt case."""

    decision: Annotated[DebtDecision, about("See the operation's description.", "keep-waiting")]
    fingerprint: Annotated[str, about("The `fingerprint` of the reviewed case.", "0" * 64)]
    debtor_id: Annotated[
        str | None, about("The linked debtor, for `take-over` and `unlink`.", EXAMPLE_SELLER)
    ] = None
    amount: Annotated[float | None, about("For `record-repayment`, in major units.", 20)] = None
    currency: Annotated[str | None, about("ISO 4217 code of `amount`.", "EUR")] = None


class AdminDebtController(AdminController):
    """Decisions that let the platform pay out more, or earlier, than it does by itself."""

    @get(
        "/debts",
        responses=documented(400, 401, 403, 503),
        summary="List debt cases",
        operation_id="listDebtCases",
    )
    async def list_cases(
        self, debt_cases: Cases, limit: Number = None, cursor: FromQuery[str | None] = None
    ) -> DebtCasePage:
        """Return the sellers with a debt, held refunds or held payouts, undecided cases first."""
        window = cursor_window(limit, cursor)
        page = page_from_lookahead(await debt_cases.list_cases(window), window)
        return DebtCasePage.of(page, _case_view)

    @post(
        "/debts/{seller_id:str}/decision",
        status_code=204,
        responses=documented(
            400, 401, 404, 503, codes={403: ["own-case"], 409: ["amounts-changed"]}
        ),
        summary="Decide a debt case",
        operation_id="decideDebtCase",
    )
    async def decide(
        self,
        seller_id: FromPath[str],
        data: JSONBody[DebtDecisionInput],
        caller: Caller,
        debt_cases: Cases,
        state: State,
    ) -> None:
        """Apply a decision to the reviewed amounts. Later refunds and payouts need another one.

        - `approve-refunds`: send the held refunds from the platform's own money.
        - `release-payouts`: send the held payouts despite the debt.
        - `keep-waiting`: leave both held until the debt is repaid. This resolves the alert.
        - `record-repayment`: deduct a bank transfer from the seller's debt.
        - `take-over`: move a linked debtor's debt to this seller, which is the same organization.
          The seller receives a statement of reasons with `facts` and `reference`.
        - `unlink`: ignore the debts of a linked debtor, which is another organization.
        """
        seller = await debt_cases.get_seller(seller_id)
        await check_impartial(caller, seller.user_id, state.memberships)
        ruling = Ruling(
            data.decision,
            data.fingerprint,
            data.debtor_id,
            data.amount,
            data.currency,
            data.facts,
            data.reference,
        )
        await debt_cases.decide(caller, seller_id, ruling)

    @post(
        "/payouts/{event_id:str}/advance",
        status_code=204,
        responses=documented(400, 401, 404, 503, codes={403: ["own-case"]}),
        summary="Advance a payout",
        operation_id="advancePayout",
    )
    async def advance_payout(
        self, event_id: FromPath[str], caller: Caller, debt_cases: Cases, state: State
    ) -> None:
        """Pay an event that was moved earlier after its new end, instead of its announced end."""
        seller = await debt_cases.seller_of(event_id)
        await check_impartial(caller, seller.user_id, state.memberships)
        await debt_cases.advance_payout(caller, event_id)

    @post(
        "/payouts/{event_id:str}/resumption",
        status_code=204,
        responses=documented(400, 401, 404, 503, codes={403: ["own-case", "step-up-required"]}),
        summary="Resume paused payouts",
        operation_id="resumePayouts",
    )
    async def resume_payouts(
        self,
        event_id: FromPath[str],
        caller: Caller,
        debt_cases: Cases,
        payout_guard: NamedDependency[PayoutGuard],
        state: State,
    ) -> None:
        """End the pause that followed a change of the payout details, for all the seller's events.

        First confirm the details with an owner, through a channel other than the account.
        """
        seller = await debt_cases.seller_of(event_id)
        await check_impartial(caller, seller.user_id, state.memberships)
        await payout_guard.resume(caller, seller.id)


def _sums(amounts: Iterable[tuple[str, int]]) -> list[MoneyView]:
    sums: Counter[str] = Counter()
    for currency, amount in amounts:
        sums[currency] += amount
    return [money(amount, currency) for currency, amount in sorted(sums.items()) if amount]


def _case_view(named: NamedCase) -> DebtCaseView:
    case, names = named
    seller = case.seller
    return DebtCaseView(
        seller_id=seller.id,
        organizer_id=seller.user_id or None,
        seller_name=names[seller.id] or None,
        debts=_sums(seller.debts.items()),
        fingerprint=case.fingerprint,
        needs_decision=case.needs_decision,
        held_refund_count=len(case.refunds),
        held_refunds=_sums((refund.currency, refund.amount) for refund in case.refunds),
        held_payouts=_sums((item.currency, item.owed) for item in case.settlements),
        linked_debtors=[
            LinkedDebtorView(
                seller_id=debtor.id,
                organizer_id=debtor.user_id or None,
                seller_name=names[debtor.id] or None,
                debts=_sums(debtor.debts.items()),
                matches=shared_kinds(seller.identity_keys, debtor.identity_keys),
            )
            for debtor in case.linked_debtors
        ],
    )
