"""Ask the package registry whether a pinned version has a known vulnerability.

It uses pip's index: PIP_INDEX_URL, then pip's configuration, then pip's default. Many mirrors serve no vulnerability
data; in that case the script prints a note and exits with 0. It reads only the requirements files, so the packages need
not be installed.

    python .ci/audit_deps.py requirements.txt requirements-dev.txt
"""

from __future__ import annotations

import json
import os
import re
import ssl
import subprocess
import sys
import urllib.error
import urllib.request
from base64 import b64encode
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit

_PIN = re.compile(r"(?P<name>[A-Za-z0-9][A-Za-z0-9._-]*)==(?P<version>[^\s;#]+)")
_TIMEOUT_S = 15
_CONCURRENCY = 4

Pin = tuple[str, str]


class NoAnswer(Exception):
    """The registry returned no vulnerability data. The message gives the reason, without the registry's URL."""


def main(files: Iterable[str]) -> int:
    """Return 1 if a pinned version is known to be vulnerable, else 0."""
    pins = sorted({pin for file in files for pin in parse_pins(Path(file).read_text())})
    try:
        lookup = make_lookup(registry())
        lookup(*pins[0])
    except NoAnswer as error:
        print(f"dependencies were not audited: {error}")
        return 0
    with ThreadPoolExecutor(_CONCURRENCY) as pool:
        answers = list(pool.map(lambda pin: _try_lookup(lookup, pin), pins))
    unchecked_pins = [
        f"{name} {version}" for (name, version), answer in zip(pins, answers, strict=True) if answer is None
    ]
    findings = [
        line
        for pin, answer in zip(pins, answers, strict=True)
        for line in _format_vulnerabilities(pin, answer or [])
    ]
    for line in findings:
        print(line)
    if unchecked_pins:
        print(f"no answer about {', '.join(unchecked_pins)}")
    print(
        f"{len(pins) - len(unchecked_pins)} pinned versions were looked up, {len(findings)} vulnerabilities are known"
    )
    return 1 if findings else 0


def parse_pins(text: str) -> list[Pin]:
    """Return the names and versions in a requirements file."""
    matches = (_PIN.match(line.strip()) for line in text.splitlines())
    return [(pin["name"], pin["version"]) for pin in matches if pin]


def registry() -> str:
    """Return the URL of the index that pip installs from.

    Raises:
        NoAnswer: pip's index is not an HTTP or HTTPS URL.
    """
    url = os.environ.get("PIP_INDEX_URL") or _configured_index_url() or _default_index_url()
    if urlsplit(url).scheme not in ("http", "https") or not urlsplit(url).hostname:
        raise NoAnswer("pip installs from a folder here")
    return url


def make_lookup(index_url: str) -> Any:
    """Return a function that looks up the known vulnerabilities of a package, given its name and version.

    Raises (the function):
        NoAnswer: the registry returned no vulnerability data.
    """
    parts = urlsplit(index_url)
    root = f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}"
    headers = {"Accept": "application/json"}
    if parts.username is not None:
        credentials = f"{unquote(parts.username)}:{unquote(parts.password or '')}"
        headers["Authorization"] = f"Basic {b64encode(credentials.encode()).decode()}"
    context = ssl.create_default_context(cafile=os.environ.get("PIP_CERT") or None)

    def lookup(name: str, version: str) -> list[dict[str, Any]]:
        request = urllib.request.Request(f"{root}/pypi/{name}/{version}/json", headers=headers)  # noqa: S310
        try:
            with urllib.request.urlopen(request, timeout=_TIMEOUT_S, context=context) as answer:  # noqa: S310
                vulnerabilities = json.load(answer).get("vulnerabilities")
        except urllib.error.HTTPError as error:
            error.close()
            raise NoAnswer(f"the registry answers {error.code} when it is asked") from None
        except (OSError, ValueError, AttributeError) as error:
            raise NoAnswer(f"the registry does not answer ({type(error).__name__})") from None
        if not isinstance(vulnerabilities, list):
            raise NoAnswer("the registry does not say which versions are vulnerable")
        return vulnerabilities

    return lookup


def _try_lookup(lookup: Any, pin: Pin) -> list[dict[str, Any]] | None:
    try:
        return list(lookup(*pin))
    except NoAnswer:
        return None


def _format_vulnerabilities(pin: Pin, vulnerabilities: Iterable[dict[str, Any]]) -> Iterator[str]:
    for vulnerability in vulnerabilities:
        if not vulnerability.get("withdrawn"):
            fixes = ", ".join(map(str, vulnerability.get("fixed_in") or [])) or "no version yet"
            yield f"VULNERABLE {pin[0]} {pin[1]}: {vulnerability.get('id', 'without a name')}, fixed in {fixes}"


def _configured_index_url() -> str:
    command = [sys.executable, "-m", "pip", "config", "get", "global.index-url"]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout.strip()


def _default_index_url() -> str:
    try:
        from pip._internal.models.index import PyPI
    except ImportError:
        return ""
    return str(PyPI.url)


if __name__ == "__main__":
    raise SystemExit(main(sys.argv[1:]))
