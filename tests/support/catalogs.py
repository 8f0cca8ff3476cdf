"""Inspect the syntax trees of the catalogs."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import cache
from typing import TypeVar

from fluent.syntax import ast

from codemojex.texts.language import language

Node = TypeVar("Node", bound=ast.BaseNode)


def nodes(tree: object, kind: type[Node]) -> Iterator[Node]:
    """Yield every node of one kind in a tree, or in a list of trees."""
    if isinstance(tree, kind):
        yield tree
    children = (
        vars(tree).values() if isinstance(tree, ast.BaseNode) else tree if isinstance(tree, list) else ()
    )
    for child in children:
        yield from nodes(child, kind)


@cache
def variables(code: str) -> Mapping[str, frozenset[str]]:
    """Map each message and attribute of a language to its variables, including those of messages it refers to."""
    own = _patterns(code)
    known = _patterns("en") | own

    def used(key: str) -> frozenset[str]:
        direct = frozenset(node.id.name for node in nodes(known[key], ast.VariableReference))
        return direct.union(*(used(_key(node)) for node in nodes(known[key], ast.MessageReference)))

    return {key: used(key) for key in own}


@cache
def inspected(code: str) -> frozenset[str]:
    """Return the variables that a language selects on or passes to a function anywhere."""
    entries = list(language(code).catalog.entries.values())
    uses = [
        *nodes(entries, ast.FunctionReference),
        *(each.selector for each in nodes(entries, ast.SelectExpression)),
    ]
    return frozenset(node.id.name for node in nodes(uses, ast.VariableReference))


def referenced(code: str) -> set[str]:
    """Return the keys that other messages of the language refer to."""
    return {_key(node) for node in nodes(list(language(code).catalog.entries.values()), ast.MessageReference)}


def _patterns(code: str) -> dict[str, ast.Pattern]:
    found = {}
    for key, entry in language(code).catalog.entries.items():
        if isinstance(entry, ast.Message):
            found |= {key: entry.value} if entry.value else {}
            found |= {f"{key}.{attribute.id.name}": attribute.value for attribute in entry.attributes}
    return found


def _key(node: ast.MessageReference) -> str:
    return f"{node.id.name}.{node.attribute.name}" if node.attribute else node.id.name
