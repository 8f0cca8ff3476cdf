# Everything a person or CI runs here. A fresh machine needs Python 3.11 and make, nothing else.

.DEFAULT_GOAL := help
.PHONY: help install play test test-all test-lowest test-python faults soak lint types reference bench bench-peers bench-growth audit-deps clean picture freeze-release

# The first Python on PATH that is new enough.
PYTHON ?= $(shell for p in python3.11 python3 python3.12 python3.13 python3.14; do \
	$$p -c 'import sys, venv, ensurepip; sys.exit(sys.version_info < (3, 11))' >/dev/null 2>&1 && echo $$p && break; done)
VENV := .venv
BIN := $(VENV)/bin
PIP_INSTALL := -m pip install --disable-pip-version-check -q
# The pip of Python 3.11 weighs every release of every package, for a minute. $(1) is the Python that gets a newer one.
NEW_PIP = $(1) $(PIP_INSTALL) "pip>=25" >&2 || echo "Going on with the pip there is; it takes a minute longer." >&2
# Here what is imported is compiled then.
PIP := $(BIN)/python $(PIP_INSTALL) --no-compile
# Quick tests compute, with a wait here and there; the others wait for processes.
CORES := $(shell getconf _NPROCESSORS_ONLN)

help: ## Say what can be run here.
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-15s %s\n", $$1, $$2 }' Makefile

HAVE_PYTHON = test -n "$(PYTHON)" || { echo "No Python 3.11 or newer with venv was found. Install one (on Debian: python3.11 python3.11-venv), or name yours: make PYTHON=/path/to/python3.11" >&2; exit 1; }

# `uv run` may have created the environment already, with its own choice of Python and without pip.
$(VENV)/made:
	@$(HAVE_PYTHON)
	@if test -x $(BIN)/python; then $(BIN)/python -m ensurepip >/dev/null; else $(PYTHON) -m venv $(VENV); fi
	@$(call NEW_PIP,$(BIN)/python)
	@touch $@

# Installs are quiet and go to stderr: what a person pipes out of `make play` is the game alone.
$(VENV)/runs: requirements.txt pyproject.toml $(VENV)/made
	@echo "Installing what the game needs (once) ..." >&2
	@$(BIN)/python packaging/install.py --editable >&2
	@touch $@

$(VENV)/tests: requirements-dev.txt $(VENV)/runs
	@echo "Installing what the tests need (once) ..." >&2
	@$(PIP) -r requirements-dev.txt >&2
	@touch $@

PREFIX ?= $(HOME)/.local
# An environment of its own, which neither this checkout nor another program changes.
INSTALLED = $(PREFIX)/lib/codemojex

install: ## Install the command codemojex under PREFIX=~/.local, or bring it up to date.
	@$(HAVE_PYTHON)
	@echo "Installing codemojex in $(INSTALLED); it takes a minute or two ..."
	@$(PYTHON) -m venv $(INSTALLED)
	@$(call NEW_PIP,$(INSTALLED)/bin/python)
	@$(INSTALLED)/bin/python packaging/install.py
	@mkdir -p $(PREFIX)/bin && ln -sf $(INSTALLED)/bin/codemojex $(PREFIX)/bin/codemojex
	@test "$$(command -v codemojex)" = $(PREFIX)/bin/codemojex || echo "$(PREFIX)/bin is not on your PATH (or behind another codemojex): add it, or call $(PREFIX)/bin/codemojex"
	@echo "Next, in a folder for the bot's settings: codemojex init"

play: $(VENV)/runs ## Start a game in this terminal: no token, no servers. ARGS='--help' tells more.
	@$(BIN)/codemojex play $(ARGS)

# Tests are rewritten before they run; where that is not kept it takes each worker six seconds a run.
unexport PYTHONDONTWRITEBYTECODE

# What is dear, by what a test asks for; see tests/tiers.py. Whatever ARGS names by its path is run.
DEAR := (matrix or process or browser or slow or again)
NAMED := $(findstring tests/,$(ARGS))
PYTEST := -m pytest --dist worksteal
QUICK_TESTS = $(PYTEST) -n $(or $(TEST_JOBS),$(shell expr $(CORES) + 1)) $(if $(NAMED),,-m "smoke or not $(DEAR)")

test: $(VENV)/tests lint ## Set everything up, check the code, run the tests that are quick.
	@$(BIN)/python $(QUICK_TESTS) --durations 5 --durations-min 1 $(ARGS)

test-all: $(VENV)/tests $(if $(NAMED),,test) ## Run every test: these, then each server and database, real processes, the page in a browser.
	@$(BIN)/python $(PYTEST) -n $(or $(TEST_JOBS),$(shell expr 2 \* $(CORES))) $(if $(NAMED),,-m "not smoke and $(DEAR)") --durations 40 --durations-min 5 $(ARGS)

# These two create their environment under build/ on every run, and leave $(VENV) as it is.
UV := $(BIN)/uv --quiet
PINS_TEST := tests/security/test_dependencies.py::test_what_is_installed_is_what_is_pinned

test-lowest: $(VENV)/tests ## Run the quick tests on the lowest dependency versions that pyproject.toml allows.
	@$(UV) venv --clear --python $(BIN)/python build/$@
	@$(UV) pip install --python build/$@ --resolution lowest-direct -r pyproject.toml --all-extras -e .
	@build/$@/bin/python $(QUICK_TESTS) --deselect $(PINS_TEST) $(ARGS)

test-python: $(VENV)/tests ## Run the quick tests on another Python: WITH=3.14, or the path of an interpreter.
	@$(UV) venv --clear --python $(or $(WITH),3.14) build/$@
	@$(UV) pip install --python build/$@ -r requirements-dev.txt -e .
	@build/$@/bin/python $(QUICK_TESTS) $(ARGS)

faults: $(VENV)/tests ## Break real processes and lines at every step, in some minutes.
	@FAULTS=1 $(BIN)/python -m pytest -n 2 tests/faults $(ARGS)

soak: $(VENV)/tests ## Let people play while everything breaks at random, for MINUTES=10.
	@$(BIN)/python -m tests.faults --minutes $(or $(MINUTES),10)

lint: $(VENV)/tests ## Style, types, import directions.
	@$(BIN)/ruff check .
	@$(BIN)/ruff format --check .
	@$(BIN)/mypy --num-workers auto || { test $$? = 2 && $(BIN)/mypy; } # a busy machine is too slow for its workers
	@$(BIN)/lint-imports

types: $(VENV)/tests ## Have pyright check user code and emq's types as well; needs Node.js.
	@$(BIN)/python .ci/check_types.py

reference: $(VENV)/tests ## Write emq's API reference to build/reference/index.html.
	@$(BIN)/python .ci/api_reference.py build/reference

audit-deps: $(VENV)/tests ## Ask the package registry for known vulnerabilities of what is pinned.
	@$(BIN)/python .ci/audit_deps.py requirements.txt requirements-dev.txt

freeze-release: $(VENV)/tests ## Record the interface and data of release REF=<commit> for the compatibility tests.
	@$(BIN)/python -m tests.compat.freeze $(REF)

picture: $(VENV)/tests ## Take the pictures of README and docs anew, in three minutes; needs Chromium.
	@$(BIN)/python -m tests.web.picture $(ARGS)

clean: ## Remove what this file installed and what tools left.
	rm -rf $(VENV) bench/.peers .mypy_cache .ruff_cache .pytest_cache .import_linter_cache .hypothesis dist build

bench: $(VENV)/tests ## Measure the queue on this machine; writes bench/README.md and bench/native.md.
	@$(BIN)/python -m bench
	@$(BIN)/python -m bench.extend --write

bench-growth: $(VENV)/tests ## Measure what grows with batches, queues and databases; writes bench/growth.md.
	@$(BIN)/python -m bench.growth $(ARGS)

bench-peers: $(VENV)/tests ## Install other job queues, each apart, and measure them beside emq; writes bench/peers.md.
	@$(BIN)/python -m bench.peers $(ARGS)
