"""Choose what to call the people in a group."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping

_MAX_FIRST_NAME_LENGTH = 12  # a longer one is taken for a full name that was typed into that field


def distinct_names(people: Mapping[int, tuple[str, str | None]]) -> dict[int, str]:
    """Return each person's first name, extended until it is unique: "Bo", "Bo L.", "Bo Lee" or "Bo Lee (2)".

    Args:
        people: first and last names, by id.
    """
    forms = {id: _forms(*people[id]) for id in sorted(people)}
    counts = Counter((n, form.casefold()) for each in forms.values() for n, form in enumerate(each))
    names, used = {}, Counter[str]()
    for id, each in forms.items():
        name = next((form for n, form in enumerate(each) if counts[n, form.casefold()] == 1), each[-1])
        used[key := name.casefold()] += 1
        names[id] = name if used[key] == 1 else f"{name} ({used[key]})"
    return names


def _forms(first_name: str, last_name: str | None) -> tuple[str, str, str]:
    """Return the ways to write a name, shortest first."""
    first, last = first_name.strip(), (last_name or "").strip()
    full = f"{first} {last}".strip()
    if len(first) > _MAX_FIRST_NAME_LENGTH:
        first, _, last = full.partition(" ")
    return first, f"{first} {last[0]}." if last[:1].isalpha() else full, full
