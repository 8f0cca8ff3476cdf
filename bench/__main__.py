"""Run every benchmark and rewrite bench/README.md: `make bench`, or `python -m bench`."""

from __future__ import annotations

import argparse
from pathlib import Path

from bench import admission, endtoend, flow, footprint, lanes, path, privacy, profile, queue, waits
from bench.rig import machine, server
from codemojex.background import runtime
from codemojex.swarm.options import SwarmOptions

HEAD = """# Measurements

`make bench` generates this page.

The variants being compared take turns within a run, and each result is the median of at least five rounds. If the
first row of a table is a baseline, the baseline is measured again on an empty server before each variant, and each
ratio is the median of the per-round ratios. The speed of a shared machine can change by a factor of two from one
second to the next, so only the ratios carry over to other machines.

"""


async def sections(url: str) -> list[str]:
    """Every measurement on one server, one after the other."""
    made = [await queue.enqueue(url), await queue.drain(url)]
    made += [await lanes.enqueue(url, shape, groups) for shape, groups in lanes.SHAPES.items()]
    made += [await lanes.drain(url), await footprint.start()]
    texts = [section.markdown() for section in made]
    return [*texts, await footprint.memory(url), await waits.waits(url), await flow.flow(url)]


async def main() -> None:
    """Measure, print, and write the page."""
    parts = []
    async with server() as url:
        parts.append(f"Measured on {await machine(url)}.")
        for section in await sections(url):
            print(section, "\n", flush=True)
            parts.append(section)
    for section in [
        await admission.admission(),
        *await admission.talker(),
        *await path.path(),
        *await endtoend.endtoend(),
        *[section async for section in privacy.privacy()],
    ]:
        print(section.markdown(), "\n", flush=True)
        parts.append(section.markdown())
    parts.append(await profile.profile(SwarmOptions(rate=200, seconds=20)))
    parts.append("[native.md](native.md) compares lease extension by script and by native command.")
    Path(__file__).with_name("README.md").write_text(HEAD + "\n\n".join(parts) + "\n", encoding="utf-8")


if __name__ == "__main__":
    argparse.ArgumentParser(
        "python -m bench", description="Measure everything; takes half an hour."
    ).parse_args()
    runtime.run(main)
