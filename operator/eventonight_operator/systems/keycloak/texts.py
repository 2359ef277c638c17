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
        "Someone has created an {2} account with this address. Was it you? "
        "Then follow this link, so that we know that the address is yours.",
        "Somebody asked for this link with your address, to set a new password.",
        "The link for your EvenToNight account",
        "Go on",
        "It works once, within EXPIRY. Was it not you? Then ignore this mail; nothing changes.",
    ),
    "it": EmailTexts(
        "Qualcuno ha creato un account {2} con questo indirizzo. Sei stato tu? "
        "Allora segui questo link, così sappiamo che l''indirizzo è tuo.",
        "Qualcuno ha chiesto questo link con il tuo indirizzo, per impostare una nuova password.",
        "Il link per il tuo account EvenToNight",
        "Continua",
        "Funziona una volta sola, entro EXPIRY. Non sei stato tu? "
        "Allora ignora questa mail; non cambia nulla.",
    ),
    "de": EmailTexts(
        "Jemand hat mit dieser Adresse ein {2}-Konto angelegt. Warst du das? "
        "Dann folge diesem Link, damit wir wissen, dass die Adresse dir gehört.",
        "Jemand hat mit deiner Adresse diesen Link angefordert, um ein neues Passwort zu setzen.",
        "Der Link für dein EvenToNight-Konto",
        "Weiter",
        "Er gilt einmal, innerhalb von EXPIRY. Warst du das nicht? "
        "Dann ignoriere diese Mail; es ändert sich nichts.",
    ),
    "es": EmailTexts(
        "Alguien ha creado una cuenta de {2} con esta dirección. ¿Has sido tú? "
        "Entonces sigue este enlace, para que sepamos que la dirección es tuya.",
        "Alguien ha pedido este enlace con tu dirección, para poner una contraseña nueva.",
        "El enlace de tu cuenta de EvenToNight",
        "Continuar",
        "Funciona una sola vez, en un plazo de EXPIRY. ¿No has sido tú? "
        "Entonces ignora este correo; no cambia nada.",
    ),
    "fr": EmailTexts(
        "Quelqu''un a créé un compte {2} avec cette adresse. C''était toi ? "
        "Alors suis ce lien, pour que nous sachions que l''adresse est à toi.",
        "Quelqu''un a demandé ce lien avec ton adresse, pour choisir un nouveau mot de passe.",
        "Le lien de ton compte EvenToNight",
        "Continuer",
        "Il fonctionne une seule fois, dans un délai de EXPIRY. Ce n''était pas toi ? "
        "Alors ignore ce message ; rien ne change.",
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
    "en": ("This link was used already or is no longer valid.", "Back to EvenToNight"),
    "it": ("Questo link è già stato usato o non è più valido.", "Torna a EvenToNight"),
    "de": ("Dieser Link wurde schon benutzt oder gilt nicht mehr.", "Zurück zu EvenToNight"),
    "es": ("Este enlace ya se ha usado o ya no es válido.", "Volver a EvenToNight"),
    "fr": ("Ce lien a déjà servi ou n\u2019est plus valable.", "Retour à EvenToNight"),
}
# Keycloak translates these headings twice: into the browser's language, and then, using the result
# as a key, into the page's language. They therefore map to one readable key in every language.
HEADINGS: Final = (
    "confirmEmailAddressVerificationHeader",
    "emailVerifiedMessageHeader",
    "emailVerifiedAlreadyMessageHeader",
)
HEADING: Final = "E-mail"
HEADING_TEXTS: Final = {
    "en": "Your e-mail address",
    "it": "Il tuo indirizzo email",
    "de": "Deine E-Mail-Adresse",
    "es": "Tu dirección de correo",
    "fr": "Ton adresse e-mail",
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
