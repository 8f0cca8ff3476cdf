# Development and CI tasks. Unless a target says otherwise, it needs only Python 3.11 or later and make.

.DEFAULT_GOAL := help
.PHONY: help install play tour test test-all test-env test-platforms faults test-systemd soak style lint lint-js types docs site bench bench-peers bench-growth audit-deps check-wheels clean picture screenshots freeze-release previous-release

SUPPORTED_PYTHONS := $(shell sed -n 's/.*"Programming Language :: Python :: \(3\.[0-9]*\)".*/\1/p' pyproject.toml)
IS_USABLE := -c 'import sys, venv, ensurepip; sys.exit(sys.version_info < (3, 11))' >/dev/null 2>&1
IS_SUPPORTED := -c 'import sys; sys.exit("%d.%d" % sys.version_info[:2] not in sys.argv)' $(SUPPORTED_PYTHONS)

# The first supported Python on PATH, or else python3, which may be newer than this release.
DEFAULT_PYTHON = $(shell for p in python3.11 python3 $(SUPPORTED_PYTHONS:%=python%); do \
	$$p $(IS_USABLE) && $$p $(IS_SUPPORTED) && echo $$p && exit; done; echo python3)
CHOSEN_PYTHON := $(strip $(PYTHON))
override PYTHON = $(or $(CHOSEN_PYTHON),$(DEFAULT_PYTHON))
VENV := .venv
BIN := $(VENV)/bin
# Quick tests are mostly CPU-bound; the others mostly wait for processes.
CORES := $(shell getconf _NPROCESSORS_ONLN)

help: ## List the targets.
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-17s %s\n", $$1, $$2 }' Makefile

HAVE_PYTHON = $(PYTHON) $(IS_USABLE) || { echo "$(PYTHON) must be Python 3.11 or later, with venv. Install one (on Debian: sudo apt install python3-venv), or name yours: make $(MAKECMDGOALS) PYTHON=/path/to/python3" >&2; exit 1; }

# The environment is kept if its interpreter still runs, and the user has not set PYTHON to another one.
IDENTIFY := -c 'import os, sys; print(os.path.realpath(sys.base_prefix), sys.version)' 2>/dev/null
KEEP_VENV := $(shell current=$$($(BIN)/python $(IDENTIFY)) \
	$(if $(CHOSEN_PYTHON),&& test "$$current" = "$$($(PYTHON) $(IDENTIFY))") && echo yes)
.PHONY: $(if $(KEEP_VENV),,$(VENV)/made)

# `uv run` may have created the environment already, with its own choice of Python and without pip.
$(VENV)/made:
ifeq ($(KEEP_VENV),yes)
	@$(BIN)/python -m ensurepip >/dev/null
else
	@$(HAVE_PYTHON)
	@test ! -d $(VENV) || echo "Rebuilding $(VENV) with $(PYTHON) ..." >&2
	@$(PYTHON) -m venv --clear $(VENV)
endif
	@touch $@

# If packaging/install.py fails, it names the command to repeat with another Python.
export INSTALL_GOALS = $(strip $(MAKECMDGOALS) $(foreach name,PREFIX EXTRAS,$(if $(filter command,$(origin $(name))),$(name)='$($(name))')))

# Installation writes to stderr, so that stdout of `make play` contains only the game.
# Python 3.11's bundled pip takes a minute to resolve dependencies, so it is upgraded first.
$(VENV)/runs: requirements.txt pyproject.toml $(VENV)/made
	@echo "Installing the game's dependencies (first run only, about a minute) ..." >&2
	@$(BIN)/python -m pip install --disable-pip-version-check -q "pip>=25" >&2 || echo "Could not upgrade pip; installation will take a minute longer." >&2
	@$(BIN)/python packaging/install.py --editable >&2
	@touch $@

$(VENV)/tests: requirements-dev.txt requirements.txt pyproject.toml $(VENV)/made
	@echo "Installing the game and its test dependencies (first run only) ..." >&2
	@$(BIN)/python packaging/install.py --editable --tests >&2
	@touch $(VENV)/runs $@

# Linters for the Mini App's page, and two scripts that the browser tests load. Nothing else needs Node.js.
JS := .ci/js
JS_TOOLS := $(JS)/node_modules/.package-lock.json
NPM := $(shell command -v npm)

$(JS_TOOLS): $(JS)/package.json $(JS)/package-lock.json
	@test -n "$(NPM)" || { echo "npm was not found. Install Node.js 20 or later." >&2; exit 1; }
	@cd $(JS) && $(NPM) ci --loglevel=error >&2

PREFIX ?= $(HOME)/.local
EXTRAS :=

install: ## Install or upgrade the codemojex command under PREFIX=~/.local. EXTRAS=sentry adds an optional feature.
	@$(HAVE_PYTHON)
	@$(PYTHON) packaging/builds.py --extras "$(EXTRAS)" $(PREFIX)

play: $(VENV)/runs ## Play in this terminal, without a token or servers. ARGS=--help lists the options.
	@$(BIN)/codemojex play $(ARGS)

tour: $(VENV)/runs ## Watch the core survive a lost reply and a killed worker, without a token or servers.
	@$(BIN)/python -m examples.tour

# pytest rewrites test modules; without its bytecode cache, that costs each worker six seconds per run.
unexport PYTHONDONTWRITEBYTECODE

# tests/support/levels.py gives each test its level. Tests named in ARGS always run.
NAMED := $(findstring tests/,$(ARGS))
PYTEST := -m pytest --dist worksteal
TESTS_MARKED = $(PYTEST) -n $(or $(TEST_JOBS),$(CORES)) $(if $(NAMED),,-m "$(1)")
QUICK_TESTS_AND_FLOWS = $(call TESTS_MARKED,not (matrix or slow or whole_system))

test: $(VENV)/tests style ## Install dependencies, check the style, and run the quick tests, which include the core's.
	@$(BIN)/python $(call TESTS_MARKED,quick) --durations 5 --durations-min 1 $(ARGS)

test-all: $(VENV)/tests previous-release $(if $(NPM),$(JS_TOOLS)) $(if $(NAMED),,lint test) ## Lint, and run all tests, including each server and database, real processes and a browser.
	@$(BIN)/python $(PYTEST) -n $(or $(TEST_JOBS),$(shell expr 2 \* $(CORES))) $(if $(NAMED),,-m "not quick") --durations 40 --durations-min 5 $(ARGS)

# test-env creates its environment on every run, and leaves $(VENV) as it is.
ENV_DIR = build/test-$(KIND)
UV := $(BIN)/uv --quiet
ENV_INSTALL = $(UV) pip install --python $(ENV_DIR)
PINS_TEST := tests/security/test_dependencies.py::test_installed_packages_match_the_pins
PYTHON_FOR_python := $(lastword $(SUPPORTED_PYTHONS))
PYTHON_FOR_django := $(or $(firstword $(wildcard $(HOME)/.pyenv/versions/3.1[2-9]*/bin/python)),">=3.12")
PYTHON_FOR_applications := $(PYTHON_FOR_django)

test-env: $(VENV)/tests $(if $(filter python coverage,$(KIND)),previous-release) ## Test in another environment: KIND=lowest, lowest-emq, python, django, applications or coverage. WITH=VERSION or a path chooses its Python.
	@$(UV) venv --clear --seed --python $(or $(WITH),$(PYTHON_FOR_$(KIND)),$(BIN)/python) $(ENV_DIR)
ifeq ($(KIND),lowest) # The lowest dependency versions that pyproject.toml allows.
	@$(ENV_INSTALL) --resolution lowest-direct -r pyproject.toml --all-extras -e .
	@$(ENV_DIR)/bin/python -m tests.support.releases # this environment lacks some of the previous release's pins
	@$(ENV_DIR)/bin/python $(QUICK_TESTS_AND_FLOWS) --deselect $(PINS_TEST) $(ARGS)
else ifeq ($(KIND),lowest-emq)
# emq allows older versions than the game does, so they override the pins. The tests also need the SDK that
# matches OpenTelemetry's API, a Click that gives the oldest Typer no warnings, and the oldest asgiref that Django allows.
	@{ grep -o '"[a-z][][a-z-]*>=[0-9a-z.]*' packaging/emq/pyproject.toml | sed 's/"//; s/>=/==/'; echo 'opentelemetry-sdk>=1'; echo 'click>=8.3'; echo 'asgiref==3.8.1'; } \
		| $(UV) pip compile --python $(ENV_DIR) --resolution lowest-direct --no-strip-extras -o $(ENV_DIR)/floors.txt - >/dev/null
	@$(ENV_INSTALL) -r requirements-dev.txt -e . --override $(ENV_DIR)/floors.txt
	@$(ENV_DIR)/bin/python $(call TESTS_MARKED,not whole_system) -p tests.support.old_libraries $(if $(NAMED),,tests/emq) $(ARGS)
else ifeq ($(KIND),python) # The newest supported Python.
	@$(ENV_INSTALL) -r requirements-dev.txt -e .
	@$(ENV_DIR)/bin/python $(QUICK_TESTS_AND_FLOWS) $(ARGS)
else ifeq ($(KIND),django) # Django 6, which needs Python 3.12 or later.
	@$(ENV_INSTALL) -r requirements-dev.txt -e .
	@$(ENV_INSTALL) "django>=6,<7"
	@$(ENV_DIR)/bin/python -m pytest tests/emq/django tests/examples/test_examples.py -k django $(ARGS)
else ifeq ($(KIND),applications) # A new Wagtail site on Django 6, or on 5.2 with WITH=3.11.
	@$(ENV_INSTALL) --compile-bytecode --reinstall "./packaging/emq[django]" "wagtail>=8.1,<9" "psycopg[binary,pool]>=3.2,<4"
	@$(BIN)/python -m pytest tests/applications/checks.py $(ARGS)
else ifeq ($(KIND),coverage) # Writes build/coverage/html/index.html. Child processes are not measured.
	@$(ENV_INSTALL) -r requirements-dev.txt "pytest-cov>=7,<8" -e .
	@$(ENV_DIR)/bin/python $(QUICK_TESTS_AND_FLOWS) --deselect $(PINS_TEST) --cov --cov-report term:skip-covered --cov-report html $(ARGS)
else
	$(error KIND must be lowest, lowest-emq, python, django, applications or coverage, not "$(KIND)". For example: make test-env KIND=lowest)
endif

test-platforms: $(VENV)/tests ## On Linux, run the quick tests under an imitation of macOS, and emq under Wine. SYSTEM=macos or windows chooses one.
	@status=0; for system in $(or $(SYSTEM),macos windows); do $(BIN)/python -m tests.platforms.$$system $(ARGS) || status=1; done; exit $$status

faults: $(VENV)/tests previous-release $(if $(NPM),$(JS_TOOLS)) ## Run fault injection: kill processes and drop connections at every step.
	@FAULTS=1 $(BIN)/python -m pytest -n 2 tests/faults $(ARGS)

test-systemd: $(VENV)/tests ## Deploy, upgrade and break a bot in a Debian guest with real systemd. Needs root, debootstrap and systemd-nspawn.
	@$(BIN)/python -m tests.systemd $(ARGS)

SOAK_game := tests.faults
SOAK_workers := tests.faults.workers
SOAK_outbox := tests.faults.outbox
SOAK = $(or $(SOAK_$(or $(KIND),game)),$(error KIND must be game, workers or outbox, not "$(KIND)". For example: make soak KIND=workers))

soak: $(VENV)/tests ## Run KIND=game, workers or outbox under random faults, for MINUTES=10 from SEED=1. ARGS=--help lists the options.
	@$(BIN)/python -m $(SOAK) --minutes $(or $(MINUTES),10) --seed $(or $(SEED),1) $(ARGS)

style: $(VENV)/tests
	@$(BIN)/ruff check .
	@$(BIN)/ruff format --check .

lint: style ## Check style, types and import rules.
	@$(BIN)/mypy --num-workers auto || { test $$? = 2 && $(BIN)/mypy; } # its workers time out on a busy machine
	@$(BIN)/lint-imports

lint-js: $(JS_TOOLS) ## Check the style and types of the Mini App's page; ARGS=--write fixes the style. Needs Node.js.
	@$(JS)/node_modules/.bin/biome check --error-on-warnings $(ARGS)
	@$(JS)/node_modules/.bin/tsc --project $(JS)

types: $(VENV)/tests ## Check emq and sample user code with pyright. Needs Node.js.
	@$(BIN)/python .ci/check_types.py

docs: $(VENV)/tests ## Regenerate the pages in docs/reference from the code.
	@$(BIN)/python -m tests.reference

# The generator has its own environment, so that no other target installs it.
SITE_VENV := build/site-venv

$(SITE_VENV)/made: docs/site/requirements.txt
	@$(HAVE_PYTHON)
	@echo "Installing the site's generator (first run only) ..." >&2
	@$(PYTHON) -m venv --clear $(SITE_VENV)
	@$(SITE_VENV)/bin/python -m pip install --disable-pip-version-check --no-compile -q -r $< >&2
	@touch $@

site: $(SITE_VENV)/made ## Build the manual, with search and emq's API reference, as build/site/index.html.
	@rm -rf build/site
	@$(SITE_VENV)/bin/python docs/site/build.py . build/site
	@echo "Open build/site/index.html"

audit-deps: $(VENV)/tests ## Check the pinned dependencies for known vulnerabilities.
	@$(BIN)/python .ci/audit_deps.py

check-wheels: $(VENV)/tests ## Check that the pins are complete and have wheels for each supported Python, on Linux and Apple silicon.
	@$(BIN)/python .ci/check_wheels.py requirements.txt requirements-dev.txt --python $(SUPPORTED_PYTHONS)

freeze-release: $(VENV)/tests ## Record the data and buttons of release REF=<commit> for the compatibility tests.
	@$(BIN)/python -m tests.compat.freeze $(REF)

previous-release: $(VENV)/tests ## Unpack the previous release under build/, for the tests that run it beside this one.
	@$(BIN)/python -m tests.support.releases

screenshots: $(VENV)/tests $(JS_TOOLS) ## Test the Mini App on two phones, light and dark, and save its screens in build/screenshots. Needs Chromium and Node.js.
	@SCREENSHOTS=$(or $(SCREENSHOTS),build/screenshots) $(BIN)/python $(PYTEST) -n $(CORES) tests/miniapp/page $(ARGS)

picture: $(VENV)/tests $(if $(NPM),$(JS_TOOLS)) ## Retake the screenshots in the README and docs. Needs Chromium, and Node.js for the Mini App's.
	@$(BIN)/python -m tests.local.web.picture $(ARGS)

clean: ## Remove the virtual environment, caches and build output.
	rm -rf $(VENV) $(JS)/node_modules bench/.peers .mypy_cache .ruff_cache .pytest_cache .import_linter_cache .hypothesis dist build

bench: $(VENV)/tests ## Benchmark the game and the queue; writes bench/README.md. ARGS=--help lists the options.
	@$(BIN)/python -m bench $(ARGS)

bench-growth: $(VENV)/tests ## Measure emq with 100,000 lanes; writes bench/results/growth.md.
	@$(BIN)/python -m bench.growth $(ARGS)

bench-peers: $(VENV)/tests ## Install other job queues and benchmark them against emq; writes bench/results/peers.md.
	@$(BIN)/python -m bench.peers $(ARGS)
