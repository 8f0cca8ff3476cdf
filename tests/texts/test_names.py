"""A list numbers the names that it would show alike."""

from __future__ import annotations

from codemojex.play.rooms.members import Member
from codemojex.texts.language import language
from codemojex.texts.names import full_names, short_names

PLAYERS = [Member(9, "Christopher Ray"), Member(4, "Christopher Lee"), Member(7, "<b>"), Member(8, " <B> ")]


def test_names_that_differ_only_in_what_is_cut_off_are_numbered_by_id():
    assert full_names(language("en"), PLAYERS[:2]) == {4: "Christopher Lee", 9: "Christopher Ray"}
    assert short_names(language("en"), PLAYERS[:2]) == {4: "Christopher…", 9: "Christopher… (2)"}


def test_case_and_spaces_do_not_tell_names_apart_and_numbered_names_stay_escaped():
    assert full_names(language("en"), PLAYERS[2:]) == {7: "&lt;b&gt;", 8: "&lt;B&gt; (2)"}
