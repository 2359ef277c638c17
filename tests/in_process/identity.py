"""Issues test tokens in place of Keycloak. Services verify them with their real verifier."""

import time
from collections.abc import AsyncIterator, Iterable
from contextlib import asynccontextmanager

from aiohttp import web
from joserfc import jwt
from joserfc.jwk import KeySet, RSAKey
from msgspec.structs import replace

from fakes import Database
from services.contracts.roles import SERVICE
from services.kit.runtime.clock import utc_now
from services.users.application.models import Tokens
from users.fakes import Accounts, KeycloakAccount

ISSUER = "http://auth.test/realms/eventonight"
TOKEN_SECONDS = 3_600


class TokenIssuer:
    """Signs access tokens and serves the OpenID Connect endpoints that services call."""

    def __init__(self) -> None:
        self._key = RSAKey.generate_key(auto_kid=True)

    def sign(self, subject: str, roles: Iterable[str], **extra_claims: object) -> str:
        now = int(time.time())
        claims = {
            "iss": ISSUER,
            "aud": "eventonight",
            "typ": "Bearer",
            "sub": subject,
            "iat": now,
            "exp": now + TOKEN_SECONDS,
            "realm_access": {"roles": list(roles)},
            **extra_claims,
        }
        return jwt.encode({"alg": "RS256", "kid": self._key.kid}, claims, self._key)

    @asynccontextmanager
    async def serving(self, port: int) -> AsyncIterator[None]:
        app = web.Application()
        prefix = "/realms/eventonight/protocol/openid-connect"
        app.router.add_get(f"{prefix}/certs", self._certs)
        app.router.add_post(f"{prefix}/token", self._service_token)
        app.router.add_get(f"{prefix}/userinfo", self._userinfo)
        runner = web.AppRunner(app, access_log=None)
        await runner.setup()
        try:
            await web.TCPSite(runner, "127.0.0.1", port).start()
            yield
        finally:
            await runner.cleanup()

    async def _certs(self, _: web.Request) -> web.Response:
        return web.json_response(KeySet([self._key]).as_dict(private=False))

    async def _service_token(self, _: web.Request) -> web.Response:
        token = self.sign("service-account", [SERVICE])
        return web.json_response({"access_token": token, "expires_in": TOKEN_SECONDS})

    async def _userinfo(self, _: web.Request) -> web.Response:
        """Report every session as active. Tests of ended sessions use the real Keycloak."""
        return web.json_response({})


class SignedAccounts(Accounts):
    """The fake accounts of the use case tests, with access tokens that every service accepts."""

    def __init__(self, issuer: TokenIssuer) -> None:
        super().__init__(Database(), utc_now)
        self._issuer = issuer

    def _tokens(
        self, account: KeycloakAccount, session: str, previous_issued_at: int = 0
    ) -> Tokens:
        record = account.record
        roles = [record.role] if account.has_role else []
        token = self._issuer.sign(record.subject, roles, user_id=record.user_id, sid=session)
        tokens = super()._tokens(account, session, previous_issued_at)
        step_up = "" if previous_issued_at else self._issuer.sign(record.subject, [], typ="ID")
        return replace(tokens, access=token, step_up=step_up)

    async def ping(self) -> None:
        pass
