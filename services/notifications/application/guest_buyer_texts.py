"""The texts of the emails to guest buyers."""

from typing import Final

CODE_SUBJECT: Final = {
    "en": "{code} is your EvenToNight code",
    "it": "{code} è il tuo codice EvenToNight",
    "de": "{code} ist dein EvenToNight-Code",
    "es": "{code} es tu código de EvenToNight",
    "fr": "{code} est ton code EvenToNight",
}
CODE_INSTRUCTIONS: Final = {
    "en": "Enter this code to confirm your email address. It expires in 10 minutes.",
    "it": "Inserisci questo codice per confermare la tua email. Scade tra 10 minuti.",
    "de": "Gib diesen Code ein, um deine E-Mail-Adresse zu bestätigen. Er gilt 10 Minuten.",
    "es": "Introduce este código para confirmar tu correo. Caduca en 10 minutos.",
    "fr": "Saisis ce code pour confirmer ton adresse e-mail. Il expire dans 10 minutes.",
}
CODE_WARNING: Final = {
    "en": "Never share this code. If you didn't request it, you can ignore this email.",
    "it": "Non condividere mai questo codice. Se non l'hai richiesto, ignora questa email.",
    "de": "Gib den Code nie weiter. Wenn du ihn nicht angefordert hast, ignoriere diese E-Mail.",
    "es": "No compartas nunca este código. Si no lo has pedido, ignora este correo.",
    "fr": "Ne partage jamais ce code. Si tu ne l'as pas demandé, ignore cet e-mail.",
}
VIEW_ORDER: Final = {
    "en": "View your order",
    "it": "Vedi il tuo ordine",
    "de": "Bestellung ansehen",
    "es": "Ver tu pedido",
    "fr": "Voir ta commande",
}
LINK_WARNING: Final = {
    "en": "Don't forward this email: anyone with the link can use or return your tickets. "
    "On the order page, you can also download or erase your data.",
    "it": "Non inoltrare questa email: chi ha il link può usare o restituire i tuoi biglietti. "
    "Nella pagina dell'ordine puoi anche scaricare o cancellare i tuoi dati.",
    "de": "Leite diese E-Mail nicht weiter: Wer den Link hat, kann deine Tickets nutzen oder "
    "zurückgeben. Auf der Bestellseite kannst du auch deine Daten herunterladen oder löschen.",
    "es": "No reenvíes este correo: quien tenga el enlace puede usar o devolver tus entradas. "
    "En la página del pedido también puedes descargar o borrar tus datos.",
    "fr": "Ne transfère pas cet e-mail\u00a0: toute personne qui a le lien peut utiliser ou rendre "
    "tes billets. Sur la page de la commande, tu peux aussi télécharger ou effacer tes données.",
}
# A guest buyer has no account with which to block the organizer.
ORGANIZER_MESSAGE_FOOTER: Final = {
    "en": "The quoted text was written by the organizer, not by EvenToNight.",
    "it": "Il testo citato è stato scritto dall'organizzatore, non da EvenToNight.",
    "de": "Der zitierte Text stammt vom Veranstalter, nicht von EvenToNight.",
    "es": "El texto citado lo ha escrito el organizador, no EvenToNight.",
    "fr": "Le texte cité a été écrit par l'organisateur, pas par EvenToNight.",
}
