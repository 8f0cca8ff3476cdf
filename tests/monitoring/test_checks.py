"""The checks of the public addresses, the disks, the backups and the open-file limit."""

from __future__ import annotations

import ast
import asyncio
import os
import socket
import ssl
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

import codemojex
from codemojex.cli.doctor.checks import run_checks
from codemojex.cli.doctor.support import open_file_findings
from codemojex.config.settings import Settings, read_settings
from codemojex.monitoring.checks.bot_findings import PUBLIC_CHECKS
from codemojex.monitoring.checks.files import backup_finding, disk_findings
from codemojex.monitoring.checks.https import Certificate, fetch_certificate
from codemojex.monitoring.checks.public import PublicChecks
from codemojex.monitoring.findings import Finding, Level
from codemojex.net.open_files import FileShares
from codemojex.net.webhook_challenge import CHALLENGE_HEADER, PROOF_HEADER, SECRET_HEADER, prove
from codemojex.upkeep.backups.catalog import Failure
from codemojex.upkeep.backups.status import BackupStatus
from tests.support.ports import silent
from tests.support.requirements import require_program
from tests.support.topologies import make_certificate

NOW = datetime(2030, 1, 1, tzinfo=UTC)
TOKEN = "7:token"


def settings(**given: Any) -> Settings:
    return read_settings(_env_file=None, **({"telegram_token": TOKEN} | given))


async def run(checks: PublicChecks, *, bot_is_running: bool = True) -> dict[str, Finding]:
    return {name: await checks.check(name, bot_is_running=bot_is_running) for name in PUBLIC_CHECKS}


@pytest.mark.parametrize(
    ("status", "token", "secret", "level"),
    [
        (200, TOKEN, "s", Level.OK),  # any process of this bot
        (403, TOKEN, None, Level.OK),  # `doctor` does not know the secret
        (200, "8:other", "s", Level.FAILED),
        (403, TOKEN, "s", Level.FAILED),
        (401, TOKEN, "s", Level.FAILED),  # the proxy drops the header
        *((status, None, "s", Level.FAILED) for status in (200, 204, 308, 401, 404, 415, 502)),
        (403, None, "s", Level.NOTE),  # the proxy may admit only Telegram
    ],
)
async def test_webhook_check_judges_who_answered(tmp_path, status, token, secret, level):
    async def answer(request: web.BaseRequest) -> web.Response:
        assert SECRET_HEADER in request.headers
        proof = {PROOF_HEADER: prove(token, request.headers[CHALLENGE_HEADER])} if token else {}
        return web.Response(status=status, headers=proof)

    async with RawTestServer(answer) as server:
        url = str(server.make_url("/hush"))
        checks = PublicChecks(settings(webhook_url=url, webhook_secret=secret, codemojex_home=tmp_path), None)
        finding = (await run(checks))["webhook"]
        assert (finding.level, "hush" in repr(finding)) == (level, False)
        assert not (await run(checks, bot_is_running=False))["webhook"].is_problem


async def test_a_failed_connection_is_a_problem_only_on_a_machine_that_has_connected_before(tmp_path):
    async def answer(request: web.BaseRequest) -> web.Response:
        policy = {"Content-Security-Policy": "frame-ancestors https://web.telegram.org"}
        proof = prove(TOKEN, request.headers.get(CHALLENGE_HEADER, ""))
        headers = {PROOF_HEADER: proof, **policy}
        return web.json_response(
            {"error": {"reason": "auth_invalid"}}, headers=headers, content_type="text/javascript"
        )

    async def levels(checks: PublicChecks) -> set[Level]:
        findings = await run(checks)
        return {findings["webhook"].level, findings["mini app"].level}

    async with RawTestServer(answer) as server:
        url = str(server.make_url("/"))
        configured = settings(webhook_url=url, miniapp_url=url, codemojex_home=tmp_path)
        checks = PublicChecks(configured, None)
        assert await levels(checks) == {Level.OK}

    assert await levels(checks) == {Level.FAILED}
    assert await levels(PublicChecks(configured, None)) == {Level.NOTE}


@pytest.mark.thorough
@pytest.mark.slow
async def test_certificate_is_verified_against_ssl_cert_file(tmp_path, monkeypatch):
    require_program("openssl")

    async def answer(request: web.BaseRequest) -> web.Response:
        return web.Response(headers={PROOF_HEADER: prove(TOKEN, request.headers[CHALLENGE_HEADER])})

    certificate, key = make_certificate(tmp_path)  # valid for one day
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    server = RawTestServer(answer)
    await server.start_server(ssl=context)
    checks = PublicChecks(settings(webhook_url=str(server.make_url("/")), codemojex_home=tmp_path), None)
    untrusted = await run(checks)
    monkeypatch.setenv("SSL_CERT_FILE", str(certificate))
    trusted = await run(checks)
    await server.close()

    assert "certificate is not valid" in untrusted["webhook"].seen
    assert untrusted["webhook"].level is Level.FAILED
    assert untrusted["certificate"].level is Level.NOTE
    assert trusted["webhook"].level is trusted["certificate"].level is Level.OK
    assert timedelta(hours=23) < checks.certificate.expires_at - datetime.now(UTC) <= timedelta(days=1)


@pytest.mark.thorough
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux ignores clients beyond a backlog")
async def test_certificate_is_read_although_the_hosts_first_address_is_silent(tmp_path, monkeypatch):
    require_program("openssl")
    certificate, key = make_certificate(tmp_path, "DNS:localhost")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    monkeypatch.setenv("SSL_CERT_FILE", str(certificate))
    look_up, healthy_ip, silent_ip = socket.getaddrinfo, "127.0.0.1", "127.0.0.2"

    def resolve(host, *args, **hints):
        ips = [silent_ip, healthy_ip] if host == "localhost" else [host]
        return [found for ip in ips for found in look_up(ip, *args, **hints)]

    async with await asyncio.start_server(
        lambda _, writer: writer.close(), healthy_ip, ssl=context
    ) as server:
        port = server.sockets[0].getsockname()[1]
        monkeypatch.setattr(socket, "getaddrinfo", resolve)
        monkeypatch.setattr("emq.connection.addresses.SHARE", 0.001)
        with silent(silent_ip, port):
            assert await fetch_certificate("localhost", port) is not None


@pytest.mark.parametrize(
    ("lifetime_h", "left_h", "warns"),
    [
        (12, 3.5, False),
        (12, 1, True),
        (160, 50, False),
        (2_160, 700, False),
        (2_160, 300, True),
        (8_760, 400, False),
    ],
)
def test_certificate_warns_only_after_its_renewal_is_overdue(lifetime_h, left_h, warns):
    expires_at = NOW + timedelta(hours=left_h)
    finding = Certificate("host", expires_at - timedelta(hours=lifetime_h), expires_at).finding(NOW)
    assert (finding.is_problem, finding.level is Level.FAILED) == (warns, False)


@pytest.mark.parametrize(
    ("total_mb", "free_mb", "inodes", "level"),
    [
        (500_000, 3_000, (9, 9), Level.OK),
        (500_000, 1_500, (9, 9), Level.NOTE),
        (1_000, 300, (0, 0), Level.OK),  # a small volume, on a file system that does not count inodes
        (1_000, 0, (9, 9), Level.FAILED),
        (1_000, 900, (9, 0), Level.FAILED),
    ],
)
def test_disk_check_scales_with_the_disk_and_counts_inodes(
    tmp_path, monkeypatch, total_mb, free_mb, inodes, level
):
    usage = os.statvfs_result((10**6, 10**6, total_mb, total_mb, free_mb, inodes[0], 9, inodes[1], 0, 255))
    monkeypatch.setattr(os, "statvfs", lambda _: usage)
    (finding,) = disk_findings(settings(codemojex_home=tmp_path / "new", backup_dir=tmp_path / "backups"))
    assert (finding.what, finding.level, finding.is_problem) == ("disk", level, level is not Level.OK)


@pytest.mark.parametrize("folder", [None, Path("/backups")])
def test_a_failed_backup_is_a_warning_with_its_reason(folder):
    finding = backup_finding(BackupStatus(folder, failure=Failure(at=NOW, reason="No such folder.")), NOW)
    assert (finding.level, finding.is_problem, "No such folder" in finding.seen) == (Level.NOTE, True, True)


async def test_doctor_only_notes_that_backups_are_off(tmp_path):
    findings = await run_checks(settings(telegram_token=None, codemojex_home=tmp_path, backup_dir="off"))
    findings = {finding.what: finding for finding in findings}
    assert (findings["backups"].level, "BACKUP_DIR" in findings["backups"].cure) == (Level.NOTE, True)


@pytest.mark.parametrize(
    ("limit", "url", "is_noted"),
    [
        (256, None, True),
        (4_096, None, False),
        (4_096, "https://app.invalid/", True),
        (65_536, "https://app.invalid/", False),
    ],
)
def test_doctor_notes_an_open_file_limit_that_restricts_the_bot(limit, url, is_noted):
    findings = open_file_findings(settings(miniapp_url=url), FileShares.of(limit))
    assert [finding.level for finding in findings] == [Level.NOTE] * is_noted


def test_no_message_of_doctor_points_to_a_page_that_is_not_installed():
    package = Path(codemojex.__file__).parent
    for file in (*package.glob("cli/doctor/**/*.py"), *package.glob("monitoring/checks/*.py")):
        nodes = list(ast.walk(ast.parse(file.read_text("utf-8"))))
        docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
        texts = [
            str(node.value) for node in nodes if isinstance(node, ast.Constant) and node not in docstrings
        ]
        assert [text for text in texts if "docs/" in text] == [], file
