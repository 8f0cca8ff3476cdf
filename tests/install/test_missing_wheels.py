"""What the installer and `make check-wheels` do about a package without a wheel. A folder is the registry."""

from __future__ import annotations

import re
import runpy
import shutil
import sys
from pathlib import Path
from types import SimpleNamespace
from zipfile import ZipFile

import pytest

from tests.install.machine import ROOT, Machine

installer = SimpleNamespace(**runpy.run_path(str(ROOT / "packaging/install.py")))


def add_wheel(folder: Path, name: str, tag: str = "py3-none-any", metadata: str = "") -> Path:
    path, info = folder / f"{name}-1-{tag}.whl", f"{name}-1.dist-info"
    with ZipFile(path, "w") as wheel:
        wheel.writestr(f"{info}/METADATA", f"Metadata-Version: 2.1\nName: {name}\nVersion: 1\n{metadata}")
        wheel.writestr(f"{info}/WHEEL", f"Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: {tag}\n")
        wheel.writestr(f"{info}/RECORD", "")
    return path


def add_source(folder: Path, name: str, *, builds: bool) -> None:
    source = folder.parent / f"{name}-1"
    source.mkdir()
    wheel = add_wheel(source, name).name
    action = f"shutil.copy({wheel!r}, folder); return {wheel!r}" if builds else "raise OSError('no compiler')"
    (source / "backend.py").write_text(f"import shutil\ndef build_wheel(folder, *_): {action}")
    (source / "pyproject.toml").write_text(
        '[build-system]\nrequires = []\nbuild-backend = "backend"\nbackend-path = ["."]'
    )
    shutil.make_archive(str(folder / source.name), "gztar", source.parent, source.name)


@pytest.fixture
def index(tmp_path, monkeypatch) -> Path:
    folder = tmp_path / "index"
    folder.mkdir()
    add_wheel(folder, "idna")
    monkeypatch.setenv("PIP_NO_INDEX", "1")
    monkeypatch.setenv("PIP_FIND_LINKS", str(folder))
    monkeypatch.setenv("PIP_TARGET", str(tmp_path / "installed"))
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    return folder


def installed(index: Path) -> set[str]:
    return {info.stem for info in index.parent.glob("installed/*.dist-info")}


@pytest.mark.smoke
def test_an_optional_package_without_a_wheel_is_left_out(index, capfd):
    add_source(index, "uvloop", builds=True)

    installer.install_pins(["idna==1", "uvloop==1; sys_platform != 'win32'"])

    assert installed(index) == {"idna-1"}
    [notice] = capfd.readouterr().err.splitlines()
    assert "uvloop==1 has no wheel" in notice


def test_installing_in_parts_installs_every_pin_and_reports_progress_on_stderr(index, capfd):
    names = [f"package{number}" for number in range(installer.PARTS + 1)]
    for name in names:
        add_wheel(index, name)

    installer.install_in_parts([f"{name}==1" for name in names])

    assert installed(index) == {f"{name}-1" for name in names}
    printed = capfd.readouterr()
    assert (printed.out, len(printed.err.splitlines())) == ("", installer.PARTS)


def test_a_required_package_without_a_wheel_is_built(index):
    add_source(index, "fast_idna", builds=True)

    installer.install_pins(["idna==1", "fast_idna==1"])

    assert installed(index) == {"idna-1", "fast_idna-1"}


def test_a_failed_build_gives_the_cure_in_one_line_and_keeps_its_log(index, capfd, monkeypatch):
    monkeypatch.setenv("INSTALL_GOALS", "play")
    add_source(index, "pydantic_core", builds=False)

    with pytest.raises(SystemExit) as failure:
        installer.install_pins(["idna==1", "pydantic_core==1"])

    pattern = r"pydantic_core==1 has no wheel .+ \(see (.+)\)\. .+ `make play PYTHON=python3\.\d+`\."
    assert "no compiler" in Path(re.fullmatch(pattern, failure.value.code)[1]).read_text()
    assert capfd.readouterr() == ("", "Building pydantic_core==1 from source ...\n")


def test_an_unreachable_registry_is_not_taken_for_a_missing_wheel(index):
    shutil.rmtree(index)

    with pytest.raises(SystemExit, match="cannot download"):
        installer.install_pins(["uvloop==1"])


def test_other_failures_show_the_output_of_pip(index):
    add_wheel(index, "uvloop").write_text("damaged")

    with pytest.raises(SystemExit, match="is invalid"):
        installer.install_pins(["uvloop==1"])


@pytest.mark.parametrize(("minor", "suggested"), [(11, "3.12"), (15, "3.14"), (99, "3.15")])
def test_the_cure_names_another_supported_python(monkeypatch, minor, suggested):
    with monkeypatch.context() as patch:
        patch.setattr(sys, "version_info", SimpleNamespace(minor=minor))
        advice = installer.suggest_python()

    assert f"PYTHON=python{suggested}`" in advice


def check_wheels(index: Path, pins: str, status: int) -> str:
    (index / "pins.txt").write_text(f"--no-index\n--find-links {index}\n{pins}")
    command = (sys.executable, ROOT / ".ci/check_wheels.py", "pins.txt", "--python", "3.15")
    return Machine(index).run(*command, status=status)


def test_check_wheels_names_the_platform_that_would_need_a_compiler(index):
    add_source(index, "native", builds=True)
    for platform in ("manylinux_2_39_x86_64", "manylinux_2_28_aarch64", "macosx_11_0_arm64"):
        add_wheel(index, "native", f"cp315-cp315-{platform}")

    problems = check_wheels(index, "native==1", status=1)

    assert re.findall(r"pins.txt, Python 3.15, (\S+):", problems) == ["x86_64-manylinux_2_28"]


def test_check_wheels_requires_a_pin_for_each_indirect_dependency(index):
    add_wheel(index, "client", metadata="Requires-Dist: idna; sys_platform == 'darwin'\n")

    assert check_wheels(index, "client==1", status=1).endswith("darwin: not pinned: idna==1\n")
    assert "have wheels" in check_wheels(index, "client==1\nidna==1", status=0)
