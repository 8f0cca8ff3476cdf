"""The Dockerfile, Compose file and Kubernetes manifests use only real commands, settings, ports and paths."""

from __future__ import annotations

import json
import re

import pytest
import yaml
from typer.main import get_command

from codemojex.cli.main import app
from codemojex.config.settings import Settings, read_settings
from codemojex.monitoring.listener import Listener
from emq.console.responses import STATIC_FILES
from emq.console.server import is_loopback
from tests.docs.files import DEPLOY, IMAGE, SETTINGS

SERVICES = yaml.safe_load((DEPLOY / "compose.yaml").read_text("utf-8"))["services"]
RESOURCES = list(yaml.safe_load_all((DEPLOY / "kubernetes.yaml").read_text("utf-8")))
PODS = [each["spec"]["template"] for each in RESOURCES if "template" in each["spec"]]
CONTAINERS = [container for pod in PODS for container in pod["spec"]["containers"]]
CONSOLE_LISTEN = "0.0.0.0:9280"
GAME_SERVICES = [service for service in SERVICES.values() if service["image"] == "${COMPOSE_PROJECT_NAME}"]


def interpolated(value: str) -> str:
    """Replace each Compose variable by its default, or by "x" if it has none."""
    return re.sub(r"\$\{\w+(?::-(.*?)|.*?)\}", lambda found: found[1] or "x", value)


def is_command(words: list[str]) -> bool:
    """Return whether ``codemojex *words`` is a valid command."""
    command = get_command(app)
    for word in words:
        if word.startswith("--"):
            return any(word in option.opts + option.secondary_opts for option in command.params)
        command = command.commands.get(word)
    return command is not None and not hasattr(command, "commands")


@pytest.mark.slow
def test_container_commands_exist():
    called = [each["command"] for each in GAME_SERVICES] + [each["args"] for each in CONTAINERS]
    called.append(json.loads(re.findall(r"^CMD (.+)", IMAGE, re.MULTILINE)[0]))
    assert len(called) == 12
    assert [words for words in called if not is_command(words)] == []


def test_container_environment_holds_valid_settings():
    variables = {name: value for name, value in SETTINGS.items() if name not in ("PATH", "PYTHONUNBUFFERED")}
    for service in GAME_SERVICES:
        variables |= {name: interpolated(value) for name, value in service["environment"].items()}

    assert set(variables) <= {name.upper() for name in Settings.model_fields}
    settings = read_settings(_env_file=None, **{name.lower(): value for name, value in variables.items()})
    assert {settings.redis_url, settings.store_url.partition("@")[2]} == {
        "redis://valkey:6379/0",
        "postgres/codemojex",
    }
    assert settings.miniapp_address is None
    assert {"valkey", "postgres"} < set(SERVICES)


def test_probes_use_real_ports_and_paths():
    (port,) = {SETTINGS["OPS_LISTEN"].rpartition(":")[2]}
    routes = {resource.canonical for resource in Listener(None).app().router.resources()}

    assert re.findall(r"127\.0\.0\.1:(\d+)(/\w+)", IMAGE) == [(port, "/ready")]
    served = [container for container in CONTAINERS if "ports" in container]
    assert len(served) == 4
    for container in served:
        is_console = container["name"] == "console"
        name, number = ("console", CONSOLE_LISTEN.rpartition(":")[2]) if is_console else ("ops", port)
        public = {"webhook": 8080, "miniapp": 8090} if container["name"] == "bot" else {}
        ports = {each["name"]: each["containerPort"] for each in container["ports"]}
        assert ports == {name: int(number), **public}
        probes = [container[f"{kind}Probe"]["httpGet"] for kind in ("startup", "liveness", "readiness")]
        assert {probe["path"] for probe in probes} <= (set(STATIC_FILES) if is_console else routes)
        assert {probe["port"] for probe in probes} == {name}


def test_deployed_console_requires_a_token():
    (container,) = [each for each in CONTAINERS if each["name"] == "console"]
    token, *_ = container["env"]
    (service,) = [each for each in RESOURCES if each["kind"] == "Service"]
    compose_service = SERVICES["console"]

    # Kubernetes takes the token from a required secret. Compose publishes the port only on loopback.
    assert not is_loopback(CONSOLE_LISTEN.rpartition(":")[0])
    assert container["args"] == compose_service["command"] == ["console", "--listen", CONSOLE_LISTEN]
    assert (token["name"], token["valueFrom"]["secretKeyRef"]["key"]) == ("CONSOLE_TOKEN", "CONSOLE_TOKEN")
    port = CONSOLE_LISTEN.rpartition(":")[2]
    assert compose_service["ports"] == [f"127.0.0.1:{port}:{port}"]
    assert re.findall(r":(\d+)(/[\w.]+)", compose_service["healthcheck"]["test"][-1]) == [
        (port, "/console.svg")
    ]
    assert service["spec"]["selector"] in [pod["metadata"]["labels"] for pod in PODS if "metadata" in pod]
    assert service["spec"]["ports"] == [{"name": "console", "port": int(port), "targetPort": "console"}]


def test_pods_run_as_non_root_and_each_replicated_role_has_a_disruption_budget():
    (user,) = re.findall(r"^USER (\d+):", IMAGE, re.MULTILINE)
    assert {pod["spec"]["securityContext"]["runAsUser"] for pod in PODS} == {int(user)}
    replicated = [each["spec"] for each in RESOURCES if each["spec"].get("replicas", 1) > 1]
    labels = [spec["template"]["metadata"]["labels"] for spec in replicated]
    budgets = [each["spec"]["selector"]["matchLabels"] for each in RESOURCES if "Disruption" in each["kind"]]
    assert budgets == labels


@pytest.mark.parametrize(("listener", "matcher"), [("WEBHOOK_LISTEN", "@webhook "), ("MINIAPP_LISTEN", "")])
def test_compose_proxy_reaches_the_listener(listener, matcher):
    host, _, port = interpolated(SERVICES["bot"]["environment"][listener]).rpartition(":")

    assert not is_loopback(host)
    assert port in re.findall(r"^EXPOSE (.+)", IMAGE, re.MULTILINE)[0].split()
    assert f"reverse_proxy {matcher}bot:{port}\n" in (DEPLOY / "Caddyfile").read_text("utf-8")
    assert "./Caddyfile:/etc/caddy/Caddyfile:ro" in SERVICES["proxy"]["volumes"]
    assert f"data:{SETTINGS['CODEMOJEX_HOME']}" in SERVICES["bot"]["volumes"]


def test_compose_keeps_a_webhook_listener_set_in_the_env_file():
    assert SERVICES["bot"]["environment"]["WEBHOOK_LISTEN"].startswith("${WEBHOOK_LISTEN:-")


@pytest.mark.parametrize("listener", ["webhook", "miniapp"])
def test_kubernetes_ingress_reaches_the_listener(listener):
    service, ingress = yaml.safe_load_all((DEPLOY / f"kubernetes-{listener}.yaml").read_text("utf-8"))
    (pod,) = [pod for pod in PODS if pod.get("metadata") == {"labels": service["spec"]["selector"]}]
    (bot,), (port,) = pod["spec"]["containers"], service["spec"]["ports"]
    (number,) = [each["containerPort"] for each in bot["ports"] if each["name"] == port["targetPort"]]
    (route,) = ingress["spec"]["rules"][0]["http"]["paths"]

    assert route["backend"]["service"] == {
        "name": service["metadata"]["name"],
        "port": {"name": port["name"]},
    }
    assert {"name": f"{listener.upper()}_LISTEN", "value": f"0.0.0.0:{number}"} in bot["env"]


def test_image_has_a_pg_dump_at_least_as_new_as_the_example_server():
    (client,) = re.findall(r"postgresql-client-(\d+)", IMAGE)

    assert int(client) >= int(SERVICES["postgres"]["image"].partition(":")[2])


def test_backups_go_to_a_volume_that_the_image_user_can_write():
    claim, cron = yaml.safe_load_all((DEPLOY / "kubernetes-backup.yaml").read_text("utf-8"))
    pod = cron["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    (container,), (user,) = pod["containers"], re.findall(r"^USER (\d+):", IMAGE, re.MULTILINE)

    assert re.search(rf"install -d -o {user} .* /backups", IMAGE)
    for service in ("bot", "cli", "console"):
        assert f"backups:{SERVICES[service]['environment']['BACKUP_DIR']}" in SERVICES[service]["volumes"]
    assert pod["securityContext"]["runAsUser"] == pod["securityContext"]["fsGroup"] == int(user)
    assert {"name": "backups", "mountPath": "/backups"} in container["volumeMounts"]
    assert pod["volumes"][0]["persistentVolumeClaim"]["claimName"] == claim["metadata"]["name"]
    assert is_command(container["command"][-1].partition("codemojex ")[2].split())


def test_pods_without_a_disk_neither_take_nor_monitor_daily_backups():
    pods = [each["spec"]["template"]["spec"] for each in RESOURCES if each["kind"] == "Deployment"]

    assert [{"name": "BACKUP_DIR", "value": "off"} in pod["containers"][0]["env"] for pod in pods] == [
        True
    ] * 4


def test_the_bot_s_pods_can_write_the_file_of_deletions_and_bans():
    (pod,) = [
        each["spec"]["template"]["spec"]
        for each in RESOURCES
        if (each["kind"], each["metadata"]["name"]) == ("Deployment", "codemojex-bot")
    ]
    (container,) = pod["containers"]

    mounts = {mount["mountPath"]: mount["name"] for mount in container["volumeMounts"]}
    assert mounts["/data"] in [volume["name"] for volume in pod["volumes"]]


def test_the_guide_creates_each_role_once():
    roles = re.findall(r"CREATE ROLE (\w+)", (DEPLOY.parent / "docs/operating/deploy.md").read_text("utf-8"))
    assert len(set(roles)) == len(roles) == 2
