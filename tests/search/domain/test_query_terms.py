"""Tests of query word expansion, match weights and scoring."""

from importlib.util import find_spec, module_from_spec
from types import ModuleType
from typing import Any

import pytest

from services.events.domain.search import matching, query_term, synonyms, tokenizer
from services.events.domain.search.matching import MatchKind
from services.events.domain.search.query_term import WEIGHTS, QueryTerm
from services.events.domain.search.scoring import PHRASE_BONUS, WHOLE_TITLE_BONUS, Query, idf_weight


def test_suffixes_and_deletes_list_word_variants() -> None:
    assert matching.suffixes("rock") == ["ock", "ck", "k"]
    assert matching.deletes("abc", 1) == {"abc", "ab", "ac", "bc"}
    assert matching.deletes("ab", 2) == {"ab", "a", "b"}
    assert matching.deletes("abcdefghij", 0) == {"abcdefgh"}


def test_stem_drops_last_letter_of_words_with_five_or_more_letters() -> None:
    assert [matching.stem(word) for word in ("festa", "rock", "anno9", "concerti")] == [
        "fest",
        "rock",
        "anno9",
        "concert",
    ]


@pytest.mark.parametrize(
    ("word", "other", "expected"),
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
def test_edit_distance_counts_insert_delete_substitute_and_swap_as_one(
    word: str, other: str, expected: int
) -> None:
    assert matching.edit_distance(word, other, 2) == expected


def test_typo_match_kind_distinguishes_one_and_two_typos() -> None:
    kinds = [
        matching.typo_match_kind(word, "carnevale", 2)
        for word in ("carnevsle", "carnrvsle", "carxyzle")
    ]
    assert kinds == [MatchKind.TYPO, MatchKind.TWO_TYPOS, None]


def test_query_tokens_join_punctuated_abbreviations() -> None:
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


def test_compound_tokens_over_40_characters_are_dropped() -> None:
    assert tokenizer.compound_tokens(None) == []
    assert tokenizer.compound_tokens("a'" + "b" * 39) == ["a" + "b" * 39]
    assert tokenizer.compound_tokens("a'" + "b" * 40) == []


def test_tokens_are_limited_in_number_and_length() -> None:
    assert tokenizer.tokens(" ".join(f"w{n}" for n in range(101))) == [f"w{n}" for n in range(100)]
    assert tokenizer.tokens("x" * 41) == ["x" * 40]
    assert tokenizer.tokens(None) == []


@pytest.mark.parametrize(
    ("count", "weight"), [(1, 3), (30, 3), (31, 2), (600, 2), (601, 1), (90_000, 1)]
)
def test_rarer_word_has_higher_idf_weight(count: int, weight: int) -> None:
    assert idf_weight(count) == weight


def test_query_term_with_too_many_matches_computes_weights_on_demand() -> None:
    broad = QueryTerm("rock", "tn", too_many_matches=True)
    assert [broad.weight(term) for term in ("t:rock", "n:rockers", "t:bedrock", "t:jazz")] == [
        WEIGHTS[MatchKind.EXACT]["t"],
        WEIGHTS[MatchKind.PREFIX]["n"],
        WEIGHTS[MatchKind.INFIX]["t"],
        0,
    ]
    assert (
        broad.weight("c:rock"),
        QueryTerm("rock", "tncg", too_many_matches=True).weight("g:rock"),
    ) == (0, 0)
    assert QueryTerm("rock", "tn").weight("t:rock") == 0
    listed = QueryTerm("rock", "tn", matches={"g:Rock": 3}, too_many_matches=True)
    assert listed.weight("g:Rock") == 3


def test_best_weight_is_highest_match_or_zero() -> None:
    term = QueryTerm(
        "rock", "tncg", matches={"t:rock": 20, "n:rock": 18}, typo_matches={"t:rick": 5}
    )
    assert term.best_weight(["n:rock", "t:rock", "t:x"]) == 20
    assert term.best_typo_weight(["t:x", "t:rick"]) == 5
    assert (term.best_weight([]), term.best_typo_weight([])) == (0, 0)
    assert term.best_typo_weight(["t:x"]) == 0


def test_query_term_sums_event_counts_of_matches() -> None:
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


def test_query_term_matches_only_in_searched_fields() -> None:
    term = QueryTerm("rock", "n")
    term.add_match("rock", "tc", 3)
    assert (term.matches, term.events) == ({}, 0)
    term.add_match("rock", "nt", 3)
    assert term.matches == {"n:rock": 18}


def test_tags_and_cities_match_by_synonym() -> None:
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


def test_synonym_keeps_best_match_kind() -> None:
    assert QueryTerm("concerto", "tncg").synonym_terms["g:Concert"] is MatchKind.EXACT
    assert QueryTerm("concertos", "tncg").synonym_terms["g:Concert"] is MatchKind.INFLECTED
    assert QueryTerm("bar", "tncg").synonym_terms["g:Bar"] is MatchKind.EXACT


def test_word_without_matches_tolerates_more_typos() -> None:
    unmatched = QueryTerm("abcdef", "t")
    assert (unmatched.max_typos, QueryTerm("abcdef", "t", too_many_matches=True).max_typos) == (
        2,
        1,
    )
    assert QueryTerm("abcdef", "t", matches={"t:abcdefg": 13}).max_typos == 1
    assert unmatched.deletes() == matching.deletes("abcdef", 2)
    assert QueryTerm("abc", "t").deletes() == {"abc", "ab", "ac", "bc"}
    assert QueryTerm("ab", "t").deletes() == set()


JAZZ = QueryTerm("jazz", "tn", matches={"t:jazz": 20, "n:jazz": 18})
LIVE = QueryTerm("live", "tn", matches={"t:live": 20, "n:live": 18}, typo_matches={"t:life": 5})


def test_score_sums_match_weights_times_idf_weights() -> None:
    query = Query([JAZZ, LIVE], idf_weights=[3, 1])
    assert query.score(["n:jazz", "n:live"], typos=False) == 18 * 3 + 18
    assert query.score(["n:jazz", "t:live", "t:x"], typos=False) == 18 * 3 + 20
    assert query.score(["n:jazz", "t:life"], typos=False) is None
    assert query.score(["n:jazz", "t:life"], typos=True) == 18 * 3 + 5
    assert query.score(["n:jazz", "n:live"], typos=True) is None
    assert query.score(["n:jazz"], typos=True) is None


def test_score_with_missing_idf_weight_raises() -> None:
    with pytest.raises(ValueError, match="argument"):
        Query([JAZZ, LIVE], idf_weights=[1]).score(["n:jazz", "n:live"], typos=False)


def test_stop_word_adds_quarter_weight_unless_infix_match() -> None:
    stop_word = QueryTerm("in", "tn", matches={"n:in": 18, "n:inn": 12, "n:bin": 6})
    query = Query([JAZZ], optional=[stop_word], idf_weights=[1])
    scores = [query.score(["n:jazz", term], typos=False) for term in ("n:in", "n:inn", "n:bin")]
    assert scores == [18 + 4, 18 + 3, 18]


def test_phrase_and_whole_title_matches_add_bonuses() -> None:
    query = Query([JAZZ, LIVE], idf_weights=[1, 1])
    assert query.score(["t:jazz", "t:live"], typos=False) == 40 + PHRASE_BONUS + WHOLE_TITLE_BONUS
    assert query.score(["t:live", "t:jazz"], typos=False) == 40 + WHOLE_TITLE_BONUS
    assert query.score(["t:jazz", "t:in", "t:live", "t:x"], typos=False) == 40 + PHRASE_BONUS
    assert Query([JAZZ], idf_weights=[1]).score(["t:jazz"], typos=False) == 20 + WHOLE_TITLE_BONUS


def test_inflected_title_word_earns_whole_title_bonus() -> None:
    inflected = QueryTerm("jazz", "t", matches={"t:jazze": 14, "t:jazzed": 13})
    query = Query([inflected], idf_weights=[1])
    assert query.score(["t:jazze"], typos=False) == 14 + WHOLE_TITLE_BONUS
    assert query.score(["t:jazzed"], typos=False) == 13


def import_fresh(module: ModuleType) -> Any:
    """Execute a fresh copy of a module, so that its import-time tables are built in the test."""
    spec = find_spec(module.__name__)
    assert spec is not None
    assert spec.loader is not None
    fresh = module_from_spec(spec)
    spec.loader.exec_module(fresh)
    return fresh


def test_synonym_of_several_tags_maps_to_all_of_them() -> None:
    tags = import_fresh(synonyms).TAGS_BY_WORD
    assert tags["concerto"] == ("Live Music", "Concert")
    assert (tags["karneval"], tags["carnival"]) == (("Carnival",), ("Carnival",))
    assert "notte" not in tags


def test_synonym_tables_contain_tags_cities_and_typo_variants() -> None:
    fresh = import_fresh(query_term)
    assert fresh.SYNONYMS["concerto"] == ("g:Live Music", "g:Concert")
    assert fresh.SYNONYMS["florence"][0] == "c:firenze"
    assert set(fresh.SYNONYMS["rome"]) == {"c:roma", "c:rome", "c:rom"}
    assert "karneval" in fresh.SYNONYMS_BY_DELETE["karnval"]
    assert "florence" in fresh.SYNONYMS_BY_DELETE["florce"]
