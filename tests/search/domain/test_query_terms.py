"""How much each way of saying a word counts."""

from importlib.util import find_spec, module_from_spec
from types import ModuleType
from typing import Any

import pytest

from services.events.domain.search import matching, query_term, synonyms, tokenizer
from services.events.domain.search.matching import MatchKind
from services.events.domain.search.query_term import WEIGHTS, QueryTerm
from services.events.domain.search.scoring import PHRASE_BONUS, WHOLE_TITLE_BONUS, Query, idf_weight


def test_what_is_left_of_a_word_with_letters_deleted() -> None:
    assert matching.suffixes("rock") == ["ock", "ck", "k"]
    assert matching.deletes("abc", 1) == {"abc", "ab", "ac", "bc"}
    assert matching.deletes("ab", 2) == {"ab", "a", "b"}
    assert matching.deletes("abcdefghij", 0) == {"abcdefgh"}


def test_the_last_letter_of_a_word_of_five_is_its_form() -> None:
    assert [matching.stem(one) for one in ("festa", "rock", "anno9", "concerti")] == [
        "fest",
        "rock",
        "anno9",
        "concert",
    ]


@pytest.mark.parametrize(
    ("one", "other", "expected"),
    [
        ("abcd", "abcd", 0),
        ("abxcd", "abcd", 1),
        ("abcd", "abxcd", 1),
        ("axcd", "abcd", 1),
        ("bacd", "abcd", 1),
        ("abdc", "abcd", 1),
        ("badc", "abcd", 2),
        ("xabcy", "abc", 2),
        ("abc", "xabcy", 2),
        ("xbcdy", "abcde", 2),
        ("wxyz", "abcd", 3),
        ("a", "abcd", 3),
        ("abca", "bcab", 2),
    ],
)
def test_adding_dropping_changing_and_swapping_cost_one_each(
    one: str, other: str, expected: int
) -> None:
    assert matching.edit_distance(one, other, 2) == expected


def test_two_typos_are_worse_than_one() -> None:
    found = [
        matching.typo_match_kind(one, "carnevale", 2)
        for one in ("carnevsle", "carnrvsle", "carxyzle")
    ]
    assert found == [MatchKind.TYPO, MatchKind.TWO_TYPOS, None]


def test_short_runs_between_signs_are_one_word() -> None:
    assert tokenizer.query_tokens("r&b a.b.c rock") == ["rb", "abc", "rock"]
    assert tokenizer.query_tokens("ab-cd") == ["abcd"]
    assert tokenizer.query_tokens('ת"א') == ["תא"]
    assert tokenizer.query_tokens("東京、渋谷") == ["東京", "渋谷"]
    assert tokenizer.query_tokens("حف\u0640\u0640لة") == ["حفلة"]
    assert tokenizer.query_tokens("hip-hop-la") == ["hip", "hop", "la"]
    assert tokenizer.query_tokens("-".join(["ab"] * 20)) == ["ab" * 20]
    assert tokenizer.query_tokens("-".join(["ab"] * 21)) == ["ab"]
    assert tokenizer.query_tokens("a b a c d") == ["a", "b", "c", "d"]
    assert tokenizer.query_tokens("x" * 41) == ["x" * 40]


def test_joined_words_are_of_at_most_40_letters() -> None:
    assert tokenizer.compound_tokens(None) == []
    assert tokenizer.compound_tokens("a'" + "b" * 39) == ["a" + "b" * 39]
    assert tokenizer.compound_tokens("a'" + "b" * 40) == []


def test_words_are_counted_and_cut() -> None:
    assert tokenizer.tokens(" ".join(f"w{n}" for n in range(101))) == [f"w{n}" for n in range(100)]
    assert tokenizer.tokens("x" * 41) == ["x" * 40]
    assert tokenizer.tokens(None) == []


@pytest.mark.parametrize(
    ("count", "weight"), [(1, 3), (30, 3), (31, 2), (600, 2), (601, 1), (90_000, 1)]
)
def test_the_rarer_a_word_the_more_it_weighs(count: int, weight: int) -> None:
    assert idf_weight(count) == weight


def test_a_wide_word_is_weighed_by_itself_where_it_may_stand() -> None:
    wide = QueryTerm("rock", "tn", too_many_matches=True)
    assert [wide.weight(term) for term in ("t:rock", "n:rockers", "t:bedrock", "t:jazz")] == [
        WEIGHTS[MatchKind.EXACT]["t"],
        WEIGHTS[MatchKind.PREFIX]["n"],
        WEIGHTS[MatchKind.INFIX]["t"],
        0,
    ]
    assert (
        wide.weight("c:rock"),
        QueryTerm("rock", "tncg", too_many_matches=True).weight("g:rock"),
    ) == (0, 0)
    assert QueryTerm("rock", "tn").weight("t:rock") == 0
    listed = QueryTerm("rock", "tn", matches={"g:Rock": 3}, too_many_matches=True)
    assert listed.weight("g:Rock") == 3


def test_the_best_term_counts_and_none_is_nothing() -> None:
    term = QueryTerm(
        "rock", "tncg", matches={"t:rock": 20, "n:rock": 18}, typo_matches={"t:rick": 5}
    )
    assert term.best_weight(["n:rock", "t:rock", "t:x"]) == 20
    assert term.best_typo_weight(["t:x", "t:rick"]) == 5
    assert (term.best_weight([]), term.best_typo_weight([])) == (0, 0)
    assert term.best_typo_weight(["t:x"]) == 0


def test_a_sense_adds_up_in_how_many_events_it_is() -> None:
    term = QueryTerm("rock", "tncg")
    term.add_match("rock", "t", 3)
    term.add_match("rocker", "tn", 4)
    term.add_match("jazz", "t", 50)
    assert (term.matches, term.events) == (
        {"t:rock": 20, "t:rocker": 13, "n:rocker": 12},
        7,
    )
    term.add_typo_match("ruck", "tc", 2)
    term.add_typo_match("rick", "n", 1)
    term.add_typo_match("rock", "t", 9)
    assert (term.typo_matches, term.events) == ({"t:ruck": 5, "c:ruck": 4, "n:rick": 4}, 10)


def test_a_word_stands_only_where_it_may() -> None:
    term = QueryTerm("rock", "n")
    term.add_match("rock", "tc", 3)
    assert (term.matches, term.events) == ({}, 0)
    term.add_match("rock", "nt", 3)
    assert term.matches == {"n:rock": 18}


def test_a_tag_is_found_by_what_its_words_mean() -> None:
    term = QueryTerm("karneval", "tncg")
    term.add_match("Carnival", "g", 5)
    term.add_match("Rock", "g", 5)
    assert (term.matches, term.events) == ({"g:Carnival": WEIGHTS[MatchKind.EXACT]["g"]}, 5)
    mistyped = QueryTerm("karnevla", "tncg")
    mistyped.add_typo_match("Carnival", "g", 5)
    assert mistyped.typo_matches == {"g:Carnival": WEIGHTS[MatchKind.TYPO]["g"]}
    city = QueryTerm("florence", "c")
    city.add_match("firenze", "c", 1)
    assert city.matches == {"c:firenze": WEIGHTS[MatchKind.EXACT]["c"]}


def test_the_better_meaning_of_a_word_counts() -> None:
    assert QueryTerm("concerto", "tncg").synonym_terms["g:Concert"] is MatchKind.EXACT
    assert QueryTerm("concertos", "tncg").synonym_terms["g:Concert"] is MatchKind.INFLECTED
    assert QueryTerm("bar", "tncg").synonym_terms["g:Bar"] is MatchKind.EXACT


def test_more_is_forgiven_to_a_word_that_is_like_nothing() -> None:
    lost = QueryTerm("abcdef", "t")
    assert (lost.max_typos, QueryTerm("abcdef", "t", too_many_matches=True).max_typos) == (2, 1)
    assert QueryTerm("abcdef", "t", matches={"t:abcdefg": 13}).max_typos == 1
    assert lost.deletes() == matching.deletes("abcdef", 2)
    assert QueryTerm("abc", "t").deletes() == {"abc", "ab", "ac", "bc"}
    assert QueryTerm("ab", "t").deletes() == set()


JAZZ = QueryTerm("jazz", "tn", matches={"t:jazz": 20, "n:jazz": 18})
LIVE = QueryTerm("live", "tn", matches={"t:live": 20, "n:live": 18}, typo_matches={"t:life": 5})


def test_a_score_is_the_sum_of_words_by_rarity() -> None:
    query = Query([JAZZ, LIVE], idf_weights=[3, 1])
    assert query.score(["n:jazz", "n:live"], typos=False) == 18 * 3 + 18
    assert query.score(["n:jazz", "t:live", "t:x"], typos=False) == 18 * 3 + 20
    assert query.score(["n:jazz", "t:life"], typos=False) is None
    assert query.score(["n:jazz", "t:life"], typos=True) == 18 * 3 + 5
    assert query.score(["n:jazz", "n:live"], typos=True) is None
    assert query.score(["n:jazz"], typos=True) is None


def test_each_word_has_a_rarity() -> None:
    with pytest.raises(ValueError, match="argument"):
        Query([JAZZ, LIVE], idf_weights=[1]).score(["n:jazz", "n:live"], typos=False)


def test_small_words_add_a_quarter_where_they_stand_as_such() -> None:
    small = QueryTerm("in", "tn", matches={"n:in": 18, "n:inn": 12, "n:bin": 6})
    query = Query([JAZZ], optional=[small], idf_weights=[1])
    scores = [query.score(["n:jazz", term], typos=False) for term in ("n:in", "n:inn", "n:bin")]
    assert scores == [18 + 4, 18 + 3, 18]


def test_a_title_that_is_the_wish_counts_more() -> None:
    query = Query([JAZZ, LIVE], idf_weights=[1, 1])
    assert query.score(["t:jazz", "t:live"], typos=False) == 40 + PHRASE_BONUS + WHOLE_TITLE_BONUS
    assert query.score(["t:live", "t:jazz"], typos=False) == 40 + WHOLE_TITLE_BONUS
    assert query.score(["t:jazz", "t:in", "t:live", "t:x"], typos=False) == 40 + PHRASE_BONUS
    assert Query([JAZZ], idf_weights=[1]).score(["t:jazz"], typos=False) == 20 + WHOLE_TITLE_BONUS


def test_a_form_of_a_city_s_word_still_makes_a_title_whole() -> None:
    formed = QueryTerm("jazz", "t", matches={"t:jazze": 14, "t:jazzed": 13})
    query = Query([formed], idf_weights=[1])
    assert query.score(["t:jazze"], typos=False) == 14 + WHOLE_TITLE_BONUS
    assert query.score(["t:jazzed"], typos=False) == 13


def loaded_anew(module: ModuleType) -> Any:
    """Tables are made while a module is loaded, which is long over when a test begins."""
    spec = find_spec(module.__name__)
    assert spec is not None
    assert spec.loader is not None
    fresh = module_from_spec(spec)
    spec.loader.exec_module(fresh)
    return fresh


def test_a_word_of_several_tags_means_them_all() -> None:
    tags = loaded_anew(synonyms).TAGS_BY_WORD
    assert tags["concerto"] == ("Live Music", "Concert")
    assert (tags["karneval"], tags["carnival"]) == (("Carnival",), ("Carnival",))
    assert "notte" not in tags


def test_a_word_of_a_tag_and_a_city_means_both() -> None:
    fresh = loaded_anew(query_term)
    assert fresh.SYNONYMS["concerto"] == ("g:Live Music", "g:Concert")
    assert fresh.SYNONYMS["florence"][0] == "c:firenze"
    assert set(fresh.SYNONYMS["rome"]) == {"c:roma", "c:rome", "c:rom"}
    assert "karneval" in fresh.SYNONYMS_BY_DELETE["karnval"]
    assert "florence" in fresh.SYNONYMS_BY_DELETE["florce"]
