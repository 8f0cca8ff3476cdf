"""Wagtail behaves on emq as it does on Django's immediate backend.

pytest does not collect this file by itself, because it needs the environment of `make test-env KIND=applications`.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable
from pathlib import Path

import httpx
import pytest
from sqlalchemy import make_url

import emq
from codemojex.testing.servers import postgres_database
from tests.applications.wagtail_editor import Editor
from tests.applications.wagtail_site import Site
from tests.support.ports import free_ports
from tests.support.waiting import eventually

pytestmark = pytest.mark.timeout(900)

SEARCH_INDEX = """
SELECT model, object_id, title, body, autocomplete FROM wagtailsearch_indexentry
JOIN django_content_type ON content_type_id = django_content_type.id ORDER BY 1, 2
"""
REFERENCES = """
SELECT source.model, object_id, content_path, target.model, to_object_id FROM wagtailcore_referenceindex
JOIN django_content_type source ON content_type_id = source.id
JOIN django_content_type target ON to_content_type_id = target.id ORDER BY 1, 2, 3, 4, 5
"""


def edit(site: Site, finish_tasks: Callable[[], object]) -> dict[str, object]:
    """Publish, change and delete pages and images, and return what the site then holds."""
    (port,) = free_ports(1)
    with (
        site.running("runserver", "--noreload", f"127.0.0.1:{port}"),
        httpx.Client(base_url=f"http://127.0.0.1:{port}", timeout=100, trust_env=False) as client,
    ):
        eventually(lambda: "Quit the server" in site.log_of("runserver"), "the site is served")
        editor = Editor(site, client)
        images = [editor.upload(f"photo{n}") for n in range(4)]
        pages = [editor.publish(f"story{n}", "walrus", images[n % 4]) for n in range(12)]
        for n in range(6):
            editor.change_page(pages[n], f"update{n}", "penguin", images[(n + 1) % 4])
        editor.replace_image(images[0], "drawing")
        finish_tasks()  # on any queue, Wagtail's tasks fail if their page or image has been deleted meanwhile
        for page in pages[::3]:
            editor.delete_page(page)
        editor.delete_image(images[1])
        finish_tasks()
        found = {word: editor.search(word) for word in ("walrus", "penguin")}
    return {
        "found": found,
        "index": site.query(SEARCH_INDEX),
        "references": site.query(REFERENCES),
        "files": sorted(file.name for file in (site.folder / "media").rglob("*.png")),
    }


def edit_with_worker(site: Site, queue: emq.sync.Queue) -> dict[str, object]:
    def is_idle() -> bool:
        assert worker.poll() is None
        unsent = site.has_outbox and site.query("SELECT id FROM emq_outbox WHERE sent_ms IS NULL")
        counts = queue.counts()
        return not (unsent or counts.waiting or counts.active or counts.scheduled)

    with site.running("emq_worker") as worker:
        content = edit(site, lambda: eventually(is_idle, "the tasks have finished", within_s=200))
    assert worker.returncode == 0
    return content


_immediate_content: dict[str, dict[str, object]] = {}
"""What a site holds after `edit` on the immediate backend, for each kind of database. It is costly to find out."""


@pytest.fixture
def expected_content(tmp_path: Path, empty_database_url: str) -> dict[str, object]:
    url = make_url(empty_database_url)
    if (kind := url.get_backend_name()) not in _immediate_content:
        is_sqlite = kind == "sqlite"  # each site has its own file
        with contextlib.nullcontext(empty_database_url) if is_sqlite else postgres_database(url) as own_url:
            _immediate_content[kind] = edit(Site(tmp_path / "immediate", own_url, None), lambda: None)
    return _immediate_content[kind]


@pytest.mark.parametrize("has_outbox", [True, False], ids=["outbox", "direct"])
def test_editing_ends_as_with_the_immediate_backend(
    tmp_path: Path,
    empty_database_url: str,
    emq_server: str,
    has_outbox: bool,
    expected_content: dict[str, object],
) -> None:
    site = Site(tmp_path / "emq", empty_database_url, emq_server, has_outbox)
    with emq.sync.Producer(f"{emq_server}{'&' if '?' in emq_server else '?'}db=9") as producer:
        content = edit_with_worker(site, producer.queue("default"))
        counts = producer.queue("default").counts()

    assert (counts.dead, counts.failed) == (0, 0)
    assert counts.completed > 100
    assert content == expected_content
    assert content["found"] == {
        "walrus": ["story10", "story11", "story7", "story8"],
        "penguin": ["update1", "update2", "update4", "update5"],
    }
    assert [name for name in content["files"] if name.count(".") == 1] == [
        "drawing.png",
        "photo2.png",
        "photo3.png",
    ]
    assert {(source, target) for source, _, _, target, _ in content["references"]} >= {("article", "image")}

    assert "no issues" in site.manage("check")
    assert re.findall(r".*(?:WARNING|ERROR|Traceback).*", site.log_of("emq_worker"), re.IGNORECASE) == []
    print(f"{counts.completed} tasks")


@pytest.mark.parametrize("empty_database_url", ["sqlite"], indirect=True)
def test_two_new_sites_share_a_server_and_a_database_number(
    tmp_path: Path, empty_database_url: str, emq_server: str, expected_content: dict[str, object]
) -> None:
    edited, other = (
        Site(tmp_path / name, empty_database_url, emq_server, True) for name in ("edited", "other")
    )
    runs, cron = [site.add_schedule() for site in (edited, other)], emq.Keyspace("default").cron
    # Wagtail's task would delete this file if it ran in the wrong site, where the edits delete an image of that name.
    namesake = other.folder / "media/original_images/photo1.png"
    namesake.parent.mkdir(parents=True)
    namesake.touch()

    with (
        emq.sync.Producer(f"{emq_server}{'&' if '?' in emq_server else '?'}db=9") as producer,
        other.running("emq_worker"),
    ):
        queue = producer.queue("default")
        eventually(queue.repeats.browse, "the other site's worker has started")
        content = edit_with_worker(edited, queue)
        with edited.running("emq_worker"):
            names = [each.name for each in queue.repeats.browse()]
            for count in range(1, 6):
                for name in names:
                    queue.call(lambda queue, name=name: queue.conn.command("ZADD", cron, "XX", 1, name))
                eventually(lambda count=count: all(len(file.read_text()) >= count for file in runs))
            eventually(lambda: not (queue.counts().scheduled or queue.counts().active))
        counts = queue.counts()

    assert content == expected_content
    assert namesake.exists()
    assert [file.read_text() for file in runs] == ["....."] * 2
    assert (len(names), counts.waiting, counts.dead, counts.failed) == (2, 0, 0, 0)
    assert set(re.findall(r"path=(\S+) state=RUNNING", other.log_of("emq_worker"))) == {"home.tasks.tidy"}
    assert "EMQ_ANY_PROJECT=1" in other.log_of("emq_worker")
