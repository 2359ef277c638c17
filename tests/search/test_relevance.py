"""The written queries, and what typing does to them."""

import random
from datetime import timedelta

import pytest
from msgspec.structs import replace

from search.corpus import NOW, Stocked, first_hit_fits, realistic, table
from services.contracts.folding import fold
from services.events.domain.event import Event, Status
from services.events.domain.search.criteria import Criteria, texts
from services.events.domain.search.tokenizer import tokens
from services.events.storage.events import INDEXES, MongoEvents
from services.events.storage.search import text_query
from services.kit.http.paging import Window
from services.kit.storage.mongo import Mongo

pytestmark = pytest.mark.shared_database

QUERIES = table("queries.tsv")
MIN_SHARE = 0.9
LETTERS = "abcdefghilmnoprstuvz"


async def test_the_expected_hit_comes_first(stocked: Stocked) -> None:
    missed = [row for row in QUERIES if not await first_hit_fits(stocked.events, row, NOW)]
    assert len(QUERIES) >= 60
    assert len(missed) <= (1 - MIN_SHARE) * len(QUERIES), missed


def mistyped(word: str, dice: random.Random) -> str:
    place = dice.randrange(1, len(word))
    before = word[:place]
    letter = word[place]
    after = word[place + 1 :]
    return dice.choice(
        (
            before + after,
            before + dice.choice(LETTERS) + letter + after,
            before + dice.choice(LETTERS) + after,
            before[:-1] + letter + before[-1] + after,
        )
    )


async def test_titles_are_found_however_they_are_typed(stocked: Stocked) -> None:
    """A typo in each long word, the order mixed with the city, the last word unfinished."""
    dice = random.Random(5)  # noqa: S311 - not a secret
    events = [
        night.event for night in stocked.nights if night.event.status_at(NOW) is Status.PUBLISHED
    ]
    asked = found = 0
    for event in dice.sample(events, 60):
        title = tokens(event.title)
        mixed = dice.sample(title, len(title))
        city = fold(event.location.city or "") if event.location else ""
        for typed in (
            [mistyped(word, dice) if len(word) > 4 else word for word in title],
            [*mixed, "a", city],
            [*title[:-1], title[-1][: max(3, len(title[-1]) - 2)]],
        ):
            asked += 1
            found += await _is_among_the_first(stocked, event, " ".join(typed))
    assert found >= 0.95 * asked, (found, asked)


async def _is_among_the_first(stocked: Stocked, event: Event, text: str) -> bool:
    page = await stocked.events.search(Criteria(texts=texts({"query": text})), Window(5, 0), NOW)
    return event.title in {one.title for one in page.items}


@pytest.mark.parametrize(
    ("typed", "phrase"),
    [
        ("notte rosa", "Notte in Rosa"),
        ("notte rosa", "Notte Fest: Notte Rosa"),
        ("notte ros", "Notte in Rosa"),
        ("lunga notte ros", "Lunga Notte in Rosa"),
    ],
)
@pytest.mark.parametrize("many", [False, True])
async def test_words_side_by_side_come_before_the_same_words_apart(
    database: Mongo, monkeypatch: pytest.MonkeyPatch, typed: str, phrase: str, *, many: bool
) -> None:
    if many:  # so that they come in buckets, unscored
        monkeypatch.setattr(text_query, "FEW", 0)
        monkeypatch.setattr(text_query, "MAX_SCORED", 0)
    await database.ensure_indexes(INDEXES)
    events = MongoEvents(database)
    for number in range(30):
        title = phrase if number >= 20 else "Rosa e Nero, una lunga Notte"
        event = replace(
            realistic(NOW)[0].event,
            id=f"e{number:02}",
            title=title,
            date=(NOW + timedelta(hours=1 + number)).replace(tzinfo=None),
        )
        await events.insert(event, 1.0)
    criteria = Criteria(texts=texts({"query": typed}))
    page = await events.search(criteria, Window(20, 0), NOW)
    assert [event.id for event in page.items[:10]] == [f"e{number}" for number in range(20, 30)]
    assert len(page.items) == 20
    rest = await events.search(criteria, Window(20, 0), NOW, page.position)
    assert len({event.id for event in (*page.items, *rest.items)}) == 30
