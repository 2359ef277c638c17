"""The texts of the team invitation email, in five languages."""

from collections.abc import Mapping
from typing import Final

from services.contracts.teams import TeamRole

SUBJECT: Final = {
    "en": "{name} invited you to join their team",
    "it": "Hai ricevuto un invito a entrare nel team di {name}",
    "de": "{name} hat dich ins Team eingeladen",
    "es": "{name} te ha invitado a unirte a su equipo",
    "fr": "{name} t'invite à rejoindre son équipe",
}
ROLE: Final = {
    "en": "Your role: {role}",
    "it": "Il tuo ruolo: {role}",
    "de": "Deine Rolle: {role}",
    "es": "Tu rol: {role}",
    "fr": "Ton rôle : {role}",
}
INSTRUCTIONS: Final = {
    "en": "Sign in or create an account with this email address to accept. The invitation expires "
    "after 7 days. If you were not expecting it, you can ignore this email.",
    "it": "Per accettare, accedi o crea un account con questo indirizzo email. L'invito scade dopo "
    "7 giorni. Se non lo aspettavi, puoi ignorare questa email.",
    "de": "Melde dich mit dieser E-Mail-Adresse an oder erstelle damit ein Konto. Die Einladung "
    "läuft nach 7 Tagen ab. Wenn du sie nicht erwartet hast, kannst du diese E-Mail ignorieren.",
    "es": "Para aceptar, inicia sesión o crea una cuenta con esta dirección de correo. La "
    "invitación caduca a los 7 días. Si no la esperabas, puedes ignorar este correo.",
    "fr": "Pour accepter, connecte-toi ou crée un compte avec cette adresse e-mail. L'invitation "
    "expire au bout de 7 jours. Si tu ne l'attendais pas, tu peux ignorer cet e-mail.",
}
ACCEPT: Final = {
    "en": "View invitation",
    "it": "Visualizza l'invito",
    "de": "Einladung ansehen",
    "es": "Ver la invitación",
    "fr": "Voir l'invitation",
}
ROLE_NAMES: Final[Mapping[str, Mapping[str, str]]] = {
    TeamRole.OWNER: {
        "en": "Owner",
        "it": "Titolare",
        "de": "Inhaber",
        "es": "Propietario",
        "fr": "Propriétaire",
    },
    TeamRole.MANAGER: {
        "en": "Manager",
        "it": "Manager",
        "de": "Manager",
        "es": "Gestor",
        "fr": "Gestionnaire",
    },
    TeamRole.FINANCE: {
        "en": "Finance",
        "it": "Amministrazione",
        "de": "Finanzen",
        "es": "Finanzas",
        "fr": "Finances",
    },
    TeamRole.DOOR_LEAD: {
        "en": "Door lead",
        "it": "Responsabile ingresso",
        "de": "Einlassleitung",
        "es": "Responsable de acceso",
        "fr": "Responsable des entrées",
    },
    TeamRole.SCANNER: {
        "en": "Scanner",
        "it": "Addetto all'ingresso",
        "de": "Einlasspersonal",
        "es": "Personal de acceso",
        "fr": "Contrôle des billets",
    },
}
