"""Demo reviews and the organizers' replies."""

from typing import NamedTuple


class Review(NamedTuple):
    """A review with one to five stars. `answer` is the organizer's reply, or empty."""

    rating: int
    title: str
    comment: str
    answer: str = ""


# Keyed by event index and buyer. Alice has no reviews, so that demo users can write them.
REVIEWS = {
    (17, "emma_lopez"): Review(
        5, "Tres salas", "Y ninguna cola en la barra.", "¡Gracias, Emma! Hasta la próxima luna."
    ),
    (17, "henry_photographer"): Review(4, "Fine light", "The small room is the one to be in."),
    (24, "dave"): Review(
        3, "Good rhymes, dull sound", "The voices were lost at the back.", "New speakers are due."
    ),
    (35, "dave"): Review(5, "Worth the trip", "Nobody talked over the quiet songs."),
    (49, "dave"): Review(
        2, "A long wait", "Forty minutes at the cloakroom.", "Sorry! Next time two will be open."
    ),
    (49, "grace"): Review(5, "Che cortile", "Tutti in bianco davvero.", "Grazie, ti aspettiamo!"),
    (53, "jane_smith"): Review(4, "Bring a cushion", "Lovely brass, hard chairs."),
}
