"""Localized overrides for misleading texts in Keycloak's emails and pages.

Keycloak words the password reset email as an administrator's request, although the user requested
it. Some defaults also have grammar errors, such as "a EvenToNight account".
"""

from collections.abc import Mapping
from typing import Final, NamedTuple

from eventonight_operator.systems.keycloak.page_texts import PAGE_TEXTS

DEFAULT_LOCALE = "en"


class EmailTexts(NamedTuple):
    """Email texts for one language, in Java MessageFormat syntax (apostrophes are doubled).

    Args:
        verification: Introduction of the email verification message.
        password_reset: Introduction of the password reset message.
        subject: Subject of the password reset message.
        link_text: Label of the link.
        footer: Last paragraph of every email. ``EXPIRY`` is replaced by the link's lifetime.
    """

    verification: str
    password_reset: str
    subject: str
    link_text: str
    footer: str


EXPIRY = "EXPIRY"
EMAIL_TEXTS: Final = {
    "en": EmailTexts(
        "Welcome to {2}! Use the link below to verify your email address.",
        "We received a request to reset your password. Use the link below to set a new password.",
        "Reset your EvenToNight password",
        "Continue",
        "This link can be used once and expires in EXPIRY. If you did not request it, you can"
        " safely ignore this email.",
    ),
    "it": EmailTexts(
        "Ti diamo il benvenuto su {2}! Usa il link qui sotto per verificare la tua email.",
        "Hai chiesto di reimpostare la password? Usa il link qui sotto per sceglierne una nuova.",
        "Reimposta la tua password di EvenToNight",
        "Continua",
        "Il link può essere usato una sola volta e scade tra EXPIRY. Se non l''hai richiesto "
        "tu, ignora questa email.",
    ),
    "de": EmailTexts(
        "Willkommen bei {2}! Bitte bestätige deine E-Mail-Adresse über den folgenden Link.",
        "Du möchtest dein Passwort zurücksetzen? Über diesen Link legst du ein neues fest.",
        "Setze dein EvenToNight-Passwort zurück",
        "Weiter",
        "Der Link ist EXPIRY gültig und kann nur einmal verwendet werden. Wenn du ihn nicht "
        "angefordert hast, kannst du diese E-Mail ignorieren.",
    ),
    "es": EmailTexts(
        "¡Te damos la bienvenida a {2}! Usa este enlace para verificar tu correo.",
        "¿Has pedido restablecer tu contraseña? Usa este enlace para crear una nueva.",
        "Restablece tu contraseña de EvenToNight",
        "Continuar",
        "El enlace es de un solo uso y caduca en EXPIRY. Si no lo has solicitado, puedes "
        "ignorar este correo.",
    ),
    "fr": EmailTexts(
        "Bienvenue sur {2} ! Utilise le lien ci-dessous pour vérifier ton adresse e-mail.",
        "Mot de passe oublié ? Utilise le lien ci-dessous pour en choisir un nouveau.",
        "Réinitialise ton mot de passe EvenToNight",
        "Continuer",
        "Ce lien est à usage unique et expire dans EXPIRY. Si tu n''es pas à l''origine de "
        "cette demande, ignore cet e-mail.",
    ),
}
LOCALES: Final = tuple(EMAIL_TEXTS)


def _mail(kind: str, introduction: str, email: EmailTexts, *, expiry: str) -> dict[str, str]:
    """Return an email's plain text and HTML templates. Keycloak inserts the link at {0}."""
    footer = email.footer.replace(EXPIRY, expiry)
    return {
        f"{kind}Body": f"{introduction}\n\n{{0}}\n\n{footer}",
        f"{kind}BodyHtml": f"<p>{introduction}</p>"
        f'<p><a href="{{0}}">{email.link_text}</a></p><p>{footer}</p>',
    }


# Messages for used, expired or truncated links. Keycloak's defaults offer no way back.
DEAD_LINKS: Final = (
    "staleEmailVerificationLink",
    "expiredActionTokenNoSessionMessage",
    "invalidCodeMessage",
)
DEAD_LINK: Final = {
    "en": ("This link has expired or has already been used.", "Back to EvenToNight"),
    "it": ("Questo link è scaduto o è già stato usato.", "Torna a EvenToNight"),
    "de": ("Dieser Link ist abgelaufen oder wurde bereits verwendet.", "Zurück zu EvenToNight"),
    "es": ("Este enlace ha caducado o ya se ha utilizado.", "Volver a EvenToNight"),
    "fr": ("Ce lien a expiré ou a déjà été utilisé.", "Retour à EvenToNight"),
}
# Keycloak translates these headings twice: into the browser's language, and then, using the result
# as a key, into the page's language. They therefore map to one readable key in every language.
HEADINGS: Final = (
    "confirmEmailAddressVerificationHeader",
    "emailVerifiedMessageHeader",
    "emailVerifiedAlreadyMessageHeader",
)
HEADING: Final = "Email"
HEADING_TEXTS: Final = {
    "en": "Email verification",
    "it": "Verifica email",
    "de": "E-Mail-Bestätigung",
    "es": "Verificación del correo",
    "fr": "Vérification de ton e-mail",
}


def texts(locale: str, application_url: str | None) -> Mapping[str, str]:
    """Return the realm's localization overrides for one language.

    Args:
        locale: One of `LOCALES`.
        application_url: URL of the web app that error pages link back to.
    """
    email = EMAIL_TEXTS[locale]
    dead, back = DEAD_LINK[locale]
    link = f' <a href="{application_url}">{back}</a>' if application_url else ""
    return {
        **PAGE_TEXTS.get(locale, {}),
        **_mail("emailVerification", email.verification, email, expiry="{3}"),
        **_mail("passwordReset", email.password_reset, email, expiry="{3}"),
        "executeActionsSubject": email.subject,
        **_mail("executeActions", email.password_reset, email, expiry="{4}"),
        **dict.fromkeys(DEAD_LINKS, dead + link),
        **dict.fromkeys(HEADINGS, HEADING),
        HEADING: HEADING_TEXTS[locale],
    }
