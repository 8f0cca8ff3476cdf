"""The alert reference, from the Prometheus rules."""

from __future__ import annotations

import re

import yaml

from tests.reference.markdown import ROOT, page, table

RULES = "deploy/prometheus/rules.yaml"

INTRO = f"""\
[rules.yaml](../../{RULES}) defines these Prometheus alerts on the [metrics](metrics.md). An alert fires once its
condition has held for the duration in the "For" column. This delay keeps a routine restart from triggering an alert."""

SEVERITIES = {"page": "Players are affected.", "ticket": "These alerts can wait until working hours."}


def render() -> str:
    groups = yaml.safe_load((ROOT / RULES).read_text("utf-8"))["groups"]
    rows: dict[str, list[tuple[str, ...]]] = {severity: [] for severity in SEVERITIES}
    for rule in (rule for group in groups for rule in group["rules"]):
        texts = rule["annotations"]
        action = re.sub(r"{{ \$labels\.(\w+) }}", lambda label: label[1].upper(), texts["description"])
        rows[rule["labels"]["severity"]].append((rule["alert"], rule["for"], texts["summary"], action))
    blocks = [INTRO]
    for severity, meaning in SEVERITIES.items():
        blocks += [
            f"## Severity: {severity}",
            meaning,
            table(("Alert", "For", "Condition", "What to do"), rows[severity]),
        ]
    return page("Alerts", RULES, *blocks)
