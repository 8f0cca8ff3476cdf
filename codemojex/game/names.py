"""Choose what to call the people in a list, so that no two of them look the same."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping

_MAX_FIRST_NAME_LENGTH = 12  # a longer one is taken for a full name that was typed into that field
MAX_NAME_LENGTH = 24
"""The length up to which a contest shows a name, which leaves room for what tells two first names apart."""
_NUMBER_LENGTH = len(" (2)")


def distinct_names(people: Mapping[int, tuple[str, str | None]]) -> dict[int, str]:
    """Return each person's first name, extended until it is unique: "Bo", "Bo L.", "Bo Lee" or "Bo Lee (2)".

    Args:
        people: first and last names, by id.
    """
    forms = {id: _forms(*people[id]) for id in sorted(people)}
    counts = Counter((n, form.casefold()) for each in forms.values() for n, form in enumerate(each))
    return number_namesakes(
        {
            id: next((form for n, form in enumerate(each) if counts[n, form.casefold()] == 1), each[-1])
            for id, each in forms.items()
        }
    )


def number_namesakes(names: Mapping[int, str]) -> dict[int, str]:
    """Return the names by id, numbering equal ones in the order of their ids: "Bo", "Bo (2)", "Bo (3)".

    Pass the names as they are shown, because shortening can make two names equal, and would cut off the number.
    """
    return {id: with_number(names[id], number) for id, number in namesake_numbers(names).items()}


def namesake_numbers(names: Mapping[int, str]) -> dict[int, int]:
    """Return the number that `number_namesakes` gives each id. It is 1 for a name that is left as it is."""
    given, counts, numbers = {name.casefold() for name in names.values()}, Counter[str](), {}
    for id, name in sorted(names.items()):
        key = name.casefold()
        counts[key] += 1
        while counts[key] > 1 and with_number(key, counts[key]) in given:  # someone is called "Bo (2)"
            counts[key] += 1
        numbers[id] = counts[key]
    return numbers


def with_number(name: str, number: int) -> str:
    """Return a name with its number from `namesake_numbers`."""
    return name if number == 1 else f"{name} ({number})"


def _forms(first_name: str, last_name: str | None) -> tuple[str, str, str]:
    """Return the ways to write a name, shortest first."""
    first, last = first_name.strip(), (last_name or "").strip()
    full = f"{first} {last}".strip()
    if len(first) > _MAX_FIRST_NAME_LENGTH:
        first, _, last = full.partition(" ")
    if len(full) > (length := MAX_NAME_LENGTH - _NUMBER_LENGTH):
        full = f"{full[: length - 1].rstrip()}…"
    return first, f"{first} {last[0]}." if last[:1].isalpha() else full, full
