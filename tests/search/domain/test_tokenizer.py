from itertools import combinations, product

import pytest
from hypothesis import given
from hypothesis import strategies as st

from services.events.domain.event import TAG_BY_NAME
from services.events.domain.search import matching, synonyms, tokenizer
from services.events.domain.search.matching import MatchKind
from services.events.domain.search.query_term import SYNONYMS, QueryTerm
from services.events.domain.search.scoring import Query, idf_weight

LETTERS = st.text(alphabet="abcdeor", min_size=1, max_size=9)


def slow_distance(word: str, other: str) -> int:
    """Compute the edit distance with the full dynamic programming table, as a reference."""
    table = [[0] * (len(other) + 1) for _ in range(len(word) + 1)]
    for i, j in product(range(len(word) + 1), range(len(other) + 1)):
        if not i or not j:
            table[i][j] = i + j
            continue
        table[i][j] = min(
            table[i - 1][j] + 1,
            table[i][j - 1] + 1,
            table[i - 1][j - 1] + (word[i - 1] != other[j - 1]),
        )
        if i > 1 and j > 1 and word[i - 1] == other[j - 2] and word[i - 2] == other[j - 1]:
            table[i][j] = min(table[i][j], table[i - 2][j - 2] + 1)
    return table[-1][-1]


@given(LETTERS, LETTERS, st.integers(0, 2))
def test_edit_distance_matches_reference_up_to_limit(word: str, other: str, max_edits: int) -> None:
    assert matching.edit_distance(word, other, max_edits) == min(
        slow_distance(word, other), max_edits + 1
    )


@given(
    st.text(alphabet="abcdeor", min_size=1, max_size=14),
    st.text(alphabet="abcdeor", min_size=3, max_size=14),
)
def test_words_within_typo_distance_share_a_delete_variant(indexed: str, word: str) -> None:
    max_edits = matching.max_typos(word, unmatched=True)
    if matching.edit_distance(word, indexed, max_edits) <= max_edits:
        assert matching.deletes(indexed) & matching.deletes(word, max_edits)


def test_shared_delete_variant_alone_is_not_a_typo_match() -> None:
    assert matching.deletes("abcdef") & matching.deletes("abxdyf", 2)
    assert matching.typo_match_kind("carnevale", "carnevals", 1) is MatchKind.TYPO
    assert matching.deletes("tram") & matching.deletes("tari", 1) == set()
    assert matching.deletes("ramt", 1) & matching.deletes("tram", 1)
    assert matching.typo_match_kind("ramt", "tram", 1) is None


@given(st.text(max_size=60), st.text(min_size=1, max_size=5))
def test_every_substring_is_prefix_of_word_or_of_its_suffix(text: str, part: str) -> None:
    for word in tokenizer.tokens(text):
        if part in word:
            assert any(end.startswith(part) for end in [word, *matching.suffixes(word)])


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("Notte Élettronica!", ["notte", "elettronica"]),
        ("L'Elisir d'Amore", ["l", "elisir", "d", "amore"]),
        ("Straße Łódź Ærø", ["strasse", "lodz", "aero"]),
        ("\N{MATHEMATICAL BOLD CAPITAL D}\N{MATHEMATICAL BOLD CAPITAL J}", ["dj"]),
        ("a_b", ["a", "b"]),
        ("東京の夜", ["東京の夜"]),
        ("", []),
    ],
)
def test_tokens_fold_case_and_accents_and_split_at_punctuation(
    text: str, expected: list[str]
) -> None:
    assert tokenizer.tokens(text) == expected


@given(st.integers(1, 200), st.data())
def test_any_substring_of_cjk_title_matches_its_tokens(length: int, data: st.DataObject) -> None:
    title = "".join(chr(ord("東") + number) for number in range(length))
    start = data.draw(st.integers(0, length - 1))
    typed = title[start : data.draw(st.integers(start + 1, length))]
    query_words = tokenizer.query_tokens(typed)
    assert set("".join(query_words)) == set(typed)
    assert all(any(word in indexed for indexed in tokenizer.tokens(title)) for word in query_words)


def test_punctuated_words_are_also_tokenized_without_punctuation() -> None:
    assert tokenizer.compound_tokens("Rock'n'Roll al Ca' del Liscio, R&B") == ["rocknroll", "rb"]
    assert tokenizer.query_tokens("r&b almagesto") == ["rb", "almagesto"]
    assert tokenizer.query_tokens("hip-hop") == ["hip", "hop"]


@pytest.mark.parametrize(
    ("word", "indexed", "expected"),
    [
        ("rock", "rock", MatchKind.EXACT),
        ("concerti", "concerto", MatchKind.INFLECTED),
        ("concerto", "concert", MatchKind.INFLECTED),
        ("concert", "concerti", MatchKind.INFLECTED),
        ("concert", "concertina", MatchKind.PREFIX),
        ("rock", "rocks", MatchKind.PREFIX),
        ("rock", "bedrocker", MatchKind.INFIX),
        ("rock", "rick", None),
    ],
)
def test_match_kind_classifies_exact_inflected_prefix_and_infix(
    word: str, indexed: str, expected: MatchKind | None
) -> None:
    assert matching.match_kind(word, indexed) is expected


def test_max_typos_grows_with_length_and_is_zero_for_numbers() -> None:
    assert matching.max_typos("2026", unmatched=True) == 0
    assert [matching.max_typos("a" * n, unmatched=False) for n in (3, 4, 7, 8)] == [0, 1, 1, 2]
    assert [matching.max_typos("a" * n, unmatched=True) for n in (2, 3, 5, 6)] == [0, 1, 1, 2]


def test_every_tag_has_synonyms() -> None:
    assert set(synonyms.TAG_WORDS) == set(TAG_BY_NAME.values())
    assert "g:Carnival" in SYNONYMS["karneval"]
    assert "c:firenze" in SYNONYMS["florence"]


def test_stop_words_are_required_only_without_other_words() -> None:
    both = synonyms.required_words(
        [("jazz", "tncg"), ("in", "tncg"), ("centro", "tncg"), ("la", "t")]
    )
    assert both == {("jazz", "tncg"), ("la", "t")}


def term(word: str, *indexed: str, fields: str = "tncg") -> QueryTerm:
    query_term = QueryTerm(word, fields)
    for term in indexed:
        query_term.add_match(term[2:], term[0], 1)
    for term in indexed:
        query_term.add_typo_match(term[2:], term[0], 1)
    return query_term


def score(query: Query, *terms: str, typos: bool = False) -> int:
    result = query.score(terms, typos=typos)
    assert result is not None
    return result


RANKED_TERMS = ["t:rock", "n:rock", "c:rock", "t:rockers", "g:Rock", "t:bedrock", "t:rick"]


def test_score_ranks_by_match_kind_then_field() -> None:
    query = Query([term("rock", *RANKED_TERMS)], idf_weights=[1])
    scores = [score(query, term, "t:other") for term in RANKED_TERMS[:-1]]
    order = sorted(scores, reverse=True)
    assert scores == order
    assert len(set(order)) == len(order)
    assert query.score(["t:rick"], typos=False) is None
    assert score(query, "t:rick", typos=True) < order[-1]


def test_rare_title_word_scores_higher_than_frequent_one() -> None:
    terms_of_query = [
        term("notte", "t:notte", "n:notte"),
        term("mirabilia", "t:mirabilia", "n:mirabilia"),
    ]
    query = Query(terms_of_query, idf_weights=[idf_weight(9_000), idf_weight(3)])
    assert score(query, "t:mirabilia", "n:notte", "t:x") > score(
        query, "t:notte", "n:mirabilia", "t:x"
    )


def test_whole_title_scores_above_phrase_and_phrase_above_separate_words() -> None:
    terms_of_query = [term("notte", "t:notte"), term("bianca", "t:bianca")]
    query = Query(terms_of_query, idf_weights=[1, 1])
    phrase = score(query, "t:la", "t:notte", "t:bianca", "t:x")
    apart = score(query, "t:bianca", "t:la", "t:notte", "t:x")
    whole = score(query, "t:la", "t:notte", "t:bianca")
    assert whole > phrase > apart


def test_score_is_none_if_required_word_is_missing() -> None:
    terms_of_query = [term("notte", "t:notte"), term("milano", "c:milano")]
    for count, typos in product(range(2), (False, True)):
        for terms in combinations(["t:notte", "c:milano"], count):
            assert Query(terms_of_query, idf_weights=[1, 1]).score(terms, typos=typos) is None
