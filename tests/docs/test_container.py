"""The one-container deployment keeps its data in its volume, and stays apart from the split deployment."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest
import yaml
from dotenv import dotenv_values

from codemojex.config.settings import read_settings
from tests.docs.files import DEPLOY, SETTINGS

ROOT = DEPLOY.parent
SINGLE, SPLIT = (yaml.safe_load((folder / "compose.yaml").read_text("utf-8")) for folder in (ROOT, DEPLOY))
(BOT,) = SINGLE["services"].values()


def instructions(file: Path) -> list[str]:
    return re.findall(r"^[^#\n].*", file.read_text("utf-8"), re.MULTILINE)


def test_images_differ_only_in_the_volume_that_hosting_platforms_reject():
    plain = instructions(ROOT / "Dockerfile")

    assert instructions(DEPLOY / "Dockerfile") == [*plain, "VOLUME /data"]
    assert "VOLUME" not in (ROOT / "Dockerfile").read_text("utf-8")


def test_copy_of_the_example_settings_overrides_nothing_that_the_image_or_a_platform_sets():
    provided = {*SETTINGS, *BOT["environment"]} - {"TELEGRAM_TOKEN"}

    assert provided.isdisjoint(dotenv_values(ROOT / ".env.example"))


def test_compose_keeps_the_data_and_backups_in_one_volume_whatever_the_settings_file_says(tmp_path):
    file = tmp_path / ".env"
    file.write_text("CODEMOJEX_HOME=~/.local/share/codemojex\nBACKUP_DIR=\nOPS_LISTEN=\n")
    variables = {name.lower(): value for name, value in BOT["environment"].items()}

    settings = read_settings(_env_file=file, **variables | {"telegram_token": "1:a"})

    assert BOT["volumes"] == [f"{name}:{settings.home}" for name in SINGLE["volumes"]]
    assert settings.backup_folder.is_relative_to(settings.home)
    assert (str(settings.home), settings.ops_listen) == (SETTINGS["CODEMOJEX_HOME"], SETTINGS["OPS_LISTEN"])


@pytest.mark.parametrize(("file", "former_name"), [(SINGLE, "codemojex-single"), (SPLIT, "codemojex")])
def test_project_has_no_default_name_and_the_error_gives_an_existing_bots(file, former_name):
    required = re.fullmatch(r"\$\{COMPOSE_PROJECT_NAME:\?([^{}$]+)\}", file["name"])

    assert f"COMPOSE_PROJECT_NAME={former_name}," in required[1]


def test_single_service_has_an_image_of_its_own():
    assert "image" not in BOT  # Compose then names the image after the project, and never pulls it


@pytest.mark.parametrize("profile", [None, "cli"])
def test_split_deployment_builds_its_image_once_and_never_pulls_it(profile):
    ours = [
        service for service in SPLIT["services"].values() if service["image"] == "${COMPOSE_PROJECT_NAME}"
    ]
    started = [service for service in ours if service.get("profiles", [None]) == [profile]]

    assert sum("build" in service for service in started) == 1
    assert {service["pull_policy"] for service in started} == {"never"}


@pytest.mark.parametrize("service", [BOT, SPLIT["services"]["bot"]], ids=["single", "split"])
def test_compose_accepts_a_token_that_is_only_in_a_file(service, tmp_path, monkeypatch):
    (tmp_path / "token").write_text("1:a")
    monkeypatch.setenv("TELEGRAM_TOKEN_FILE", str(tmp_path / "token"))
    # Compose's interpolation is a subset of the shell's.
    script = f'printf %s "{service["environment"]["TELEGRAM_TOKEN"]}"'
    monkeypatch.setenv("TELEGRAM_TOKEN", subprocess.check_output(["sh", "-uc", script], env={}, text=True))

    assert read_settings(_env_file=None).token() == "1:a"
