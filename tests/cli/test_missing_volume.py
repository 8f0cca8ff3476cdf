"""The container image never creates the default database where replacing the container would delete it."""

import re

import pytest

from codemojex.config.settings import BadSettings, read_settings
from codemojex.process import new_database
from codemojex.process.new_database import prepare_default_database
from tests.docs.files import DEPLOY


@pytest.fixture
def home(tmp_path):
    return tmp_path.resolve() / "my data"


@pytest.fixture
def mount(tmp_path, monkeypatch):
    """Imitate the image, and return a function that mounts volumes on folders."""
    marker, table = tmp_path / "marker", tmp_path / "mounts"
    monkeypatch.setattr(new_database, "_IMAGE_MARKER", marker)
    monkeypatch.setattr(new_database, "_MOUNT_TABLE", table)
    marker.touch()

    def mount(*folders):
        points = [str(each).replace(" ", r"\040") for each in ("/", "/proc", *folders)]
        table.write_text("".join(f"overlay {each} overlay rw 0 0\n" for each in points))

    mount()
    return mount


def prepare(home, **settings):
    prepare_default_database(read_settings(_env_file=None, codemojex_home=home, **settings))


def test_a_folder_without_a_volume_is_refused(home, mount):
    mount(f"{home}2", home / "backups")

    with pytest.raises(BadSettings, match="Mount a volume"):
        prepare(home)

    assert not home.exists()


@pytest.mark.parametrize("subfolder", [".", "bot"])
def test_a_folder_on_a_volume_is_accepted(home, mount, subfolder):
    home.mkdir()
    mount(home)
    prepare(home / subfolder)
    assert (home / subfolder).is_dir()


def test_a_link_to_a_volume_is_accepted(home, mount, tmp_path):
    home.mkdir()
    mount(home)
    (tmp_path / "link").symlink_to(home)
    prepare(tmp_path / "link")


def test_a_named_database_needs_no_volume(home, mount):
    prepare(home, database_url="postgresql://db/codemojex")


@pytest.mark.parametrize("missing", ["marker", "mounts"])
def test_nothing_is_refused_outside_the_image_or_without_a_mount_table(home, mount, tmp_path, missing):
    (tmp_path / missing).unlink()
    prepare(home)
    assert home.is_dir()


def test_the_image_has_the_marker():
    dockerfile = (DEPLOY.parent / "Dockerfile").read_text("utf-8")
    assert re.search(rf"(?m)^RUN touch {new_database._IMAGE_MARKER}$", dockerfile)
