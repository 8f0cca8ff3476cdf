"""Evaluate PromQL over two scrapes. Only what the alerts and the dashboard use is supported.

A library parses the expressions. Every range starts at the first scrape and ends at the second, so, as in Prometheus, a
counter that is absent from the first scrape has not increased.
"""

from __future__ import annotations

import math
import operator
import re
from collections import defaultdict
from collections.abc import Callable, Mapping
from itertools import pairwise
from typing import Any

import promql_parser as ast

Labels = frozenset[tuple[str, str]]
Vector = dict[Labels, float]
Samples = Mapping[str, Vector]
"""Maps each metric name to its value for each label set."""

_COMPARE = {
    "==": operator.eq,
    "!=": operator.ne,
    ">": operator.gt,
    "<": operator.lt,
    ">=": operator.ge,
    "<=": operator.le,
}
_ARITHMETIC: dict[str, Callable[[float, float], float]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "/": lambda a, b: a / b if b else math.nan,
}
_AGGREGATE: dict[str, Callable[[list[float]], float]] = {"sum": sum, "max": max, "min": min, "count": len}


def evaluate(expression: str, before: Samples, now: Samples) -> Vector | float:
    """Evaluate ``expression``. An alert fires for each label set in the result."""
    return _Evaluation(before, now).of(ast.parse(expression))


def selectors(expression: str) -> list[Any]:
    """Return the expression's distinct vector selectors, which have ``name`` and ``matchers.matchers``."""
    found: list[Any] = []

    def visit(node: Any) -> None:
        if isinstance(node, ast.MatrixSelector):
            found.append(node.vector_selector)
        elif isinstance(node, ast.VectorSelector):
            found.append(node)

    ast.walk(ast.parse(expression), visit)
    return list({str(each): each for each in found}.values())


def matches(labels: Labels, selector: Any) -> bool:
    """Return whether the selector matches a sample with these labels."""
    values = dict(labels)
    for each in selector.matchers.matchers:
        value = values.get(each.name, "")
        pattern = each.value if each.op in (ast.MatchOp.Re, ast.MatchOp.NotRe) else re.escape(each.value)
        if (re.fullmatch(pattern, value) is None) == (each.op in (ast.MatchOp.Equal, ast.MatchOp.Re)):
            return False
    return True


class _Evaluation:
    def __init__(self, before: Samples, now: Samples) -> None:
        self._before, self._now = before, now

    def of(self, node: Any) -> Any:
        return getattr(self, f"_{type(node).__name__}")(node)

    def _NumberLiteral(self, node: Any) -> float:  # noqa: N802  named after the parser's node classes
        return float(node.val)

    def _ParenExpr(self, node: Any) -> Any:  # noqa: N802
        return self.of(node.expr)

    def _VectorSelector(self, node: Any) -> Vector:  # noqa: N802
        return _select(self._now, node)

    def _Call(self, node: Any) -> Vector:  # noqa: N802
        match node.func.name:
            case "rate" | "increase" as name:
                [matrix] = node.args
                over_s = matrix.range.total_seconds() if name == "rate" else 1.0
                first, last = (_select(at, matrix.vector_selector) for at in (self._before, self._now))
                return {labels: (last[labels] - first[labels]) / over_s for labels in last.keys() & first}
            case "absent":
                return {} if self.of(node.args[0]) else {frozenset(): 1.0}
            case "histogram_quantile":
                return _quantiles(self.of(node.args[0]), self.of(node.args[1]))
            case name:
                raise NotImplementedError(name)

    def _AggregateExpr(self, node: Any) -> Vector:  # noqa: N802
        by = set() if node.modifier is None else set(node.modifier.labels)
        groups: dict[Labels, list[float]] = defaultdict(list)
        for labels, value in self.of(node.expr).items():
            groups[frozenset(pair for pair in labels if pair[0] in by)].append(value)
        return {labels: float(_AGGREGATE[str(node.op)](values)) for labels, values in groups.items()}

    def _BinaryExpr(self, node: Any) -> Vector | float:  # noqa: N802
        left, right, op = self.of(node.lhs), self.of(node.rhs), str(node.op)
        if op == "or":
            return {**right, **left}
        if op == "unless":
            return {labels: value for labels, value in left.items() if labels not in right}
        if isinstance(left, float) and isinstance(right, float):
            return _ARITHMETIC[op](left, right)
        pairs = _paired(left, right)
        if op in _COMPARE:
            return {labels: a for labels, (a, b) in pairs.items() if _COMPARE[op](a, b)}
        return {labels: _ARITHMETIC[op](a, b) for labels, (a, b) in pairs.items()}


def _select(samples: Samples, selector: Any) -> Vector:
    return {
        labels: value for labels, value in samples.get(selector.name, {}).items() if matches(labels, selector)
    }


def _paired(left: Vector | float, right: Vector | float) -> dict[Labels, tuple[float, float]]:
    """Pair the operands for each label set that both have. A scalar is paired with every sample."""
    if isinstance(left, float):
        return {labels: (left, value) for labels, value in right.items()}  # type: ignore[union-attr]
    if isinstance(right, float):
        return {labels: (value, right) for labels, value in left.items()}
    return {labels: (left[labels], right[labels]) for labels in left.keys() & right}


def _quantiles(quantile: float, buckets: Vector) -> Vector:
    """Return the quantile of each histogram, interpolating linearly within a bucket."""
    histograms: dict[Labels, list[tuple[float, float]]] = defaultdict(list)
    for labels, cumulative in buckets.items():
        histograms[frozenset(pair for pair in labels if pair[0] != "le")].append(
            (float(dict(labels)["le"]), cumulative)
        )
    return {labels: _quantile(quantile, sorted(each)) for labels, each in histograms.items()}


def _quantile(quantile: float, buckets: list[tuple[float, float]]) -> float:
    rank = quantile * buckets[-1][1]
    if not rank:
        return math.nan
    for (low, below), (high, cumulative) in pairwise([(0.0, 0.0), *buckets]):
        if cumulative >= rank:
            return low if math.isinf(high) else low + (high - low) * (rank - below) / (cumulative - below)
    return math.nan
