"""The simulated provider as a server: Stripe's API for the shop, a page for buyers."""

import asyncio
import re
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl

from granian.constants import Interfaces
from granian.server.embed import Server
from litestar import Litestar, MediaType, Request, Response, get, post
from litestar.params import FromPath, FromQuery
from litestar.response import Redirect

from local.payments import page
from local.payments.sessions import RefusedError, Sessions
from local.payments.store import KeyUsedError, Object, Store
from local.payments.webhooks import Webhooks
from local.portal.limits import refusing_long_targets

LIVE_KEYS = ("sk_live_", "rk_live_")
# What is used of the real API; anything else is refused, so that nothing is used by mistake.
SESSION_PARAMETERS = frozenset(
    {
        *("mode", "line_items", "client_reference_id", "metadata", "payment_intent_data"),
        *("success_url", "cancel_url", "expires_at", "locale", "custom_text"),
    }
)
REFUND_PARAMETERS = frozenset({"payment_intent", "amount", "metadata"})
# The page is open to everybody, and its form has one word.
MAX_CHOICE_BYTES = 1_024
_KEY = re.compile(r"[^\[\]]+")

AnyRequest = Request[Any, Any, Any]


def nested(body: bytes) -> Object:
    """Return what a form says: ``a[b][0]=c`` is ``{"a": {"b": ["c"]}}``."""
    found: Object = {}
    for name, value in parse_qsl(body.decode(), keep_blank_values=True):
        *path, last = _KEY.findall(name)
        place = found
        for key in path:
            place = place.setdefault(key, {})
        place[last] = value
    return {key: _listed(value) for key, value in found.items()}


def _listed(value: Any) -> Any:
    if not isinstance(value, dict):
        return value
    inner = {key: _listed(one) for key, one in value.items()}
    return list(inner.values()) if all(key.isdecimal() for key in inner) else inner


class Provider:
    """The provider as its handlers have it.

    Args:
        store: keeps what was answered.
        sessions: what can happen.
        secret_key: what the shop calls with.

    Raises:
        ValueError: a live key: somebody thinks that money moves here.
    """

    def __init__(self, store: Store, sessions: Sessions, secret_key: str) -> None:
        if secret_key.startswith(LIVE_KEYS) or not secret_key:
            raise ValueError("PAYMENTS_SECRET_KEY: expected one, and no live one: no money moves")
        self.store = store
        self.sessions = sessions
        self._secret_key = secret_key

    def check(self, request: AnyRequest) -> None:
        """Check that the shop is calling."""
        if request.headers.get("authorization") != f"Bearer {self._secret_key}":
            raise RefusedError("Invalid API Key provided", status=401)

    async def once(
        self,
        request: AnyRequest,
        known: frozenset[str],
        required: str,
        work: Callable[[Object], Object],
    ) -> Object:
        """Return the answer to a call, the same one for the same idempotency key."""
        self.check(request)
        asked = nested(await request.body())
        for name in asked.keys() - known:
            raise RefusedError(f"Received unknown parameter: {name}", code="parameter_unknown")
        if required not in asked:
            raise RefusedError(f"Missing required param: {required}", code="parameter_missing")
        key = request.headers.get("idempotency-key", "")
        with self.store.transaction():
            answer = self.store.answer(key, asked) if key else None
            if answer is None:
                answer = work(asked)
                if key:
                    self.store.remember(key, asked, answer)
        return answer


def _provider(request: AnyRequest) -> Provider:
    found: Provider = request.app.state.provider
    return found


@post("/v1/checkout/sessions", status_code=200)
async def create_session(request: AnyRequest) -> Object:
    """Make a payment page."""
    provider = _provider(request)
    create = provider.sessions.create
    return await provider.once(request, SESSION_PARAMETERS, "line_items", create)


@get("/v1/checkout/sessions/{session_id:str}", sync_to_thread=False)
def get_session(request: AnyRequest, session_id: FromPath[str]) -> Object:
    """Return what became of a page."""
    provider = _provider(request)
    provider.check(request)
    return provider.sessions.get(session_id)


@post("/v1/checkout/sessions/{session_id:str}/expire", status_code=200, sync_to_thread=False)
def expire_session(request: AnyRequest, session_id: FromPath[str]) -> Object:
    """End a page that nobody has paid on."""
    provider = _provider(request)
    provider.check(request)
    with provider.store.transaction():
        return provider.sessions.expire(session_id)


@get("/v1/checkout/sessions", sync_to_thread=False)
def list_sessions(request: AnyRequest, status: FromQuery[str]) -> Object:
    """Return the pages of a status that were made in a span of time, all at once."""
    provider = _provider(request)
    provider.check(request)
    span = (int(request.query_params[f"created[{bound}]"]) for bound in ("gte", "lte"))
    found = [one for one in provider.store.created_between(*span) if one["status"] == status]
    return {"object": "list", "data": found, "has_more": False}


@get("/v1/payment_intents/{payment_id:str}", sync_to_thread=False)
def get_payment(request: AnyRequest, payment_id: FromPath[str]) -> Object:
    """Return what became of a payment."""
    provider = _provider(request)
    provider.check(request)
    return provider.sessions.payment_intent(payment_id)


@get("/v1/charges", sync_to_thread=False)
def list_charges(request: AnyRequest, payment_intent: FromQuery[str]) -> Object:
    """Return what was charged for a payment, and how much of it is paid back."""
    provider = _provider(request)
    provider.check(request)
    return {"object": "list", "data": provider.sessions.charges(payment_intent), "has_more": False}


@post("/v1/refunds", status_code=200)
async def create_refund(request: AnyRequest) -> Object:
    """Pay money back."""
    provider = _provider(request)

    def pay_back(asked: Object) -> Object:
        amount = asked.get("amount")
        return provider.sessions.refund(asked["payment_intent"], int(amount) if amount else None)

    return await provider.once(request, REFUND_PARAMETERS, "payment_intent", pay_back)


@get("/pay/{session_id:str}", media_type=MediaType.HTML, sync_to_thread=False)
def payment_page(
    request: AnyRequest, session_id: FromPath[str], declined: FromQuery[str] = ""
) -> str:
    """Return the page on which a buyer chooses what happens."""
    return page.checkout(_provider(request).sessions.get(session_id), declined=bool(declined))


@post("/pay/{session_id:str}", status_code=303, request_max_body_size=MAX_CHOICE_BYTES)
async def choose(request: AnyRequest, session_id: FromPath[str]) -> Redirect:
    """Have happen what a buyer chose."""
    provider = _provider(request)
    choice = dict(parse_qsl((await request.body()).decode(errors="replace"))).get("do", "")
    with provider.store.transaction():
        return Redirect(happen(provider.sessions, session_id, choice), status_code=303)


@get("/health", sync_to_thread=False)
def health() -> dict[str, str]:
    """Tell that the process runs."""
    return {"status": "ok"}


def build(provider: Provider) -> Litestar:
    """Return the application."""
    session_routes = (create_session, get_session, list_sessions, expire_session)
    app = Litestar(
        [*session_routes, get_payment, list_charges, create_refund, payment_page, choose, health],
        exception_handlers={RefusedError: _refused, KeyUsedError: _key_used},
        openapi_config=None,
        logging_config=None,
    )
    app.state.provider = provider
    return app


def happen(sessions: Sessions, session_id: str, choice: str) -> str:
    """Do what a buyer chose, and return where the browser goes next."""
    here = session_id  # relative: the gateway puts the page elsewhere
    if choice == "decline":
        return f"{here}?declined=1"
    on_sessions: Mapping[str, Callable[[], Object]] = {
        "pay": lambda: sessions.pay(session_id),
        "late": lambda: sessions.pay(session_id, late=True),
        "slow": lambda: sessions.pay_slowly(session_id),
        "arrive": lambda: sessions.finish(session_id, comes=True),
        "fail": lambda: sessions.finish(session_id, comes=False),
    }
    if choice in on_sessions:
        session = on_sessions[choice]()
        is_done = session["status"] == "complete" and choice in {"pay", "late", "slow"}
        return str(session["success_url"]) if is_done else here
    payment = sessions.get(session_id)["payment_intent"]
    if payment and choice == "refund":
        sessions.refund(payment)
    elif payment and choice == "refund-fails":
        sessions.fail_refund(payment)
    elif payment and choice in {"dispute", "won", "lost"}:
        sessions.dispute(payment, "needs_response" if choice == "dispute" else choice)
    return here


def _refused(_: AnyRequest, error: RefusedError) -> Response[Object]:
    body = {"type": "invalid_request_error", "message": str(error), "code": error.code}
    return Response({"error": body}, status_code=error.status)


def _key_used(_: AnyRequest, error: KeyUsedError) -> Response[Object]:
    words = f"Keys for idempotent requests can only be used with the same parameters: {error}"
    return Response({"error": {"type": "idempotency_error", "message": words}}, status_code=400)


async def serve(
    state: Path, *, bind: str, port: int, address: str, shop: str, keys: tuple[str, str]
) -> None:
    """Serve until cancelled.

    Args:
        state: folder of what it remembers.
        bind: address to listen on.
        port: to listen on.
        address: the public address of the payment pages.
        shop: where news is taken.
        keys: what the shop calls with, and what signs news.
    """
    secret_key, secret = keys
    store = Store(state / "payments.db")
    app = refusing_long_targets(build(Provider(store, Sessions(store, address), secret_key)))
    # Idle connections count, too, and each replica of ticketing keeps up to a hundred after a rush.
    server = Server(
        app, address=bind, port=port, interface=Interfaces.ASGI, log_enabled=False, backlog=4_096
    )
    telling = asyncio.create_task(Webhooks(store, shop, secret).run())
    # Without webhooks it must not go on as if healthy: it ends, and is started again.
    telling.add_done_callback(lambda _: server.stop())  # type: ignore[no-untyped-call]
    try:
        await server.serve()
        if telling.done():
            telling.result()
    finally:
        telling.cancel()
        store.close()
