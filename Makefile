# Every target says what it is for in one line: `make help`.
SHELL := /bin/bash
.DEFAULT_GOAL := help
PYTHON ?= python3
VENV := .venv
KIND_NAME ?= eventonight
KUBECONFIG ?= $(CURDIR)/.cache/kind/$(KIND_NAME).kubeconfig
E2E_CONTEXT ?= kind-$(KIND_NAME)
BIN := $(VENV)/bin
# Where byte code is not kept, each of the many processes would compile all packages again.
export PYTHONDONTWRITEBYTECODE :=
# For the shell: the web app that APP names, else that of `make up`, on whatever ports that runs.
FIND_APP = APP=$(or $(APP),$$($(BIN)/python -m local address)) && export APP
# Large modules that a service imports not with its application, but as it starts to serve.
IMPORTED_LATE := services.kit.web.server, httpcore, anyio._backends._asyncio
COMPILE := .cache/lock/bin/uv pip compile --quiet --upgrade --universal --python-version 3.11 --generate-hashes --no-header --no-annotate

up: ## start everything on this machine and fill in a demo (first time about 5 minutes) [payments=none|stripe] [monitoring=1] [tiles=URL attribution=TEXT]
	@flock --nonblock Makefile true || echo 'It is starting already; waiting until that has installed and built.'
	@flock --close Makefile $(MAKE) --silent venv web
	@$(BIN)/python -m local up $(if $(NOSEED),--no-seed) $(if $(payments),--payments $(payments)) $(if $(monitoring),--monitoring) $(if $(tiles),--tiles '$(tiles)' --attribution '$(attribution)')

down: venv ## stop everything
	@$(BIN)/python -m local down

restart: venv ## end a part, one that hangs too, and wait until it runs anew: make restart part=redis
	@$(BIN)/python -m local restart $(part)

reset: venv ## stop everything and forget what was stored
	@$(BIN)/python -m local reset

status: venv ## show every part: state, port, memory; tonight=1: whether the sale goes well
	@$(BIN)/python -m local status $(if $(tonight),--tonight)

logs: venv ## show what parts say: make logs [part=users] [follow=1]
	@$(BIN)/python -m local logs $(part) $(if $(follow),--follow)

diff: venv ## show what differs from manifests/local.yaml; writes nothing, fails if anything does
	@$(BIN)/python -m local diff

dlq: venv ## look after messages that failed: make dlq [do=list|show|replay] [queue=...] [limit=N]
	@$(BIN)/python -m local dlq $(or $(do),list) $(queue) $(if $(limit),--limit $(limit))

statement: venv ## print what was sold for an event, and whether it adds up: make statement event=ID
	@$(BIN)/python -m local statement $(event)

reconcile: venv ## repair what differs from manifests/local.yaml
	@$(BIN)/python -m local reconcile

help: ## show this list
	@grep -hE '^[a-z0-9-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/:[^#]*## /\t/' | sort | expand -t 16

$(VENV)/.stamp: requirements-dev.lock requirements-uv.lock pyproject.toml
	@$(PYTHON) -c 'import sys; sys.exit("Python 3.11 or newer is needed") if sys.version_info < (3, 11) else None'
	@echo "installing the Python packages of requirements-dev.lock into $(VENV) (about a minute the first time)"
	@$(BIN)/python -m pip --version > /dev/null 2>&1 || $(PYTHON) -m venv --clear $(VENV)
	@$(BIN)/python -m pip install --quiet --disable-pip-version-check --require-hashes --no-deps --requirement requirements-uv.lock
	@$(BIN)/uv pip sync --quiet --python $(BIN)/python --require-hashes requirements-dev.lock
	@$(BIN)/uv pip install --quiet --python $(BIN)/python --no-deps --no-build-isolation --editable .
	@# A service that compiles its libraries itself keeps some 13 MiB of that for as long as it runs.
	-@$(BIN)/python -OO -X pycache_prefix=$(VENV)/bytecode -c 'import $(IMPORTED_LATE), services.catalogue; services.catalogue.dependencies()'
	@touch $@

venv: $(VENV)/.stamp ## install the Python environment from the hashed lock

lock: ## resolve the newest versions anew into the hashed locks (needs micromamba)
	@$(PYTHON) -m venv .cache/lock && .cache/lock/bin/pip install --quiet uv
	@$(COMPILE) pyproject.toml --output-file requirements.lock
	@$(COMPILE) pyproject.toml --group dev --output-file requirements-dev.lock
	@$(COMPILE) --group mutants --output-file requirements-mutants.lock
	@echo uv | $(COMPILE) - --output-file requirements-uv.lock
	@echo hatchling | $(COMPILE) - --output-file requirements-build.lock
	@cd web && npm run --silent lock
	@scripts/lock-conda-forge > .cache/conda-forge.lock && mv .cache/conda-forge.lock local/conda-forge.lock

web/node_modules/.stamp: web/package-lock.json web/package.json
	@echo "installing the packages of web/package-lock.json (20 s the first time)"
	@cd web && npm ci --silent --no-audit --no-fund && touch node_modules/.stamp

# The page is written before the build has ended, so its age does not tell of one that was cut off.
UNFINISHED := .cache/web.unfinished
.PHONY: $(UNFINISHED)
services/web/files/index.html: $(wildcard $(UNFINISHED)) web/node_modules/.stamp web/index.html web/vite.config.ts $(shell find web/src web/public web/build -path web/src/api/types -prune -o -type f -print)
	@echo "building the web app"
	@mkdir -p .cache && touch $(UNFINISHED)
	@cd web && npm run --silent build -- --logLevel warn && touch ../$@
	@rm $(UNFINISHED)

# No Python package has a font for Tibetan, which tickets may need.
services/ticketing/files/tibetan.ttf: web/node_modules/.stamp
	@install -D -m 644 web/node_modules/@expo-google-fonts/noto-serif-tibetan/400Regular/*.ttf $@.new && mv $@.new $@

web: services/web/files/index.html services/ticketing/files/tibetan.ttf ## build the web app that services/web serves

lint: venv web/node_modules/.stamp ## check style, types, import contracts, generated files and the rules of the house
	@$(BIN)/ruff format --check --quiet .
	@$(BIN)/ruff check --quiet .
	@mkdir -p .cache
	@$(BIN)/lint-imports --no-cache --config pyproject.toml > .cache/imports.log 2>&1 || { cat .cache/imports.log; exit 1; }
	@$(MAKE) --no-print-directory --jobs=2 --output-sync lint-types lint-rules

lint-types: venv ## only the types
	@$(BIN)/mypy --no-error-summary

lint-rules: venv web/node_modules/.stamp ## only generated files, the web app and the rules of the house
	@$(MAKE) --no-print-directory generated GENERATED=.cache/generated
	@scripts/compare-generated .cache/generated
	@cd web && npm run --silent lint
	@$(BIN)/pytest tests/architecture > .cache/house.log 2>&1 || { cat .cache/house.log; exit 1; }

format: venv ## bring the code into the one format
	@$(BIN)/ruff format . && $(BIN)/ruff check --fix .

generated: venv ## write docs/api, docs/metrics.md, the CRD, the rules of service levels and the messaging part of the resources anew
	@scripts/generate $(or $(GENERATED),.)

test: PYTEST = $(if $(COVERAGE),$(BIN)/coverage run -m pytest,$(BIN)/pytest)
test: lint web ## run every check and test, with real servers (about 20 minutes; COVERAGE=1: tell what they reach, too, in twice the time; TURNS=all: also what has its turn another day)
	@cd web && npm run --silent test
	@$(BIN)/python -m local fetch
	@$(BIN)/python -m local prometheus
	@rm -f .coverage*
	@echo "one half of the tests; the other half runs meanwhile and is shown after it"
	@$(PYTEST) --budgets --half others > .cache/tests.log 2>&1 & others=$$!; \
	$(PYTEST) --budgets --half product; failed=$$?; \
	wait $$others || failed=1; cat .cache/tests.log; exit $$failed
	@$(if $(COVERAGE),$(BIN)/coverage combine --quiet && $(BIN)/coverage report)

test-apiserver: venv ## check CRD, operator, plugin and charts with a real API server (KUBEBUILDER_ASSETS names its folder; helm; LONG=1: 10 minutes at rest, too)
	@$(BIN)/pytest -m "apiserver$(if $(LONG),, and not long)" $(or $(tests),tests/operator tests/charts)

test-charts: venv ## check the charts as Helm renders them (helm and kubeconform on the PATH; a minute)
	@$(BIN)/pytest -m charts tests/charts

plugin: ## make dist/kubectl-etn: one file for the PATH that needs Python 3.11 and kubectl only
	@$(PYTHON) scripts/plugin dist/kubectl-etn

images: web ## build the image of the services, the web app and the operator
	@scripts/kind images

kind-up: web ## make a kind cluster with the whole product in it; again after a change to bring it in [monitoring=1]
	@MONITORING=$(monitoring) scripts/kind up

kind-down: ## delete that cluster
	@scripts/kind down

e2e: venv ## test what runs on a cluster: KUBECONFIG and E2E_CONTEXT name it, by default kind-up's; LONG=1: all of it
	@KUBECONFIG=$(KUBECONFIG) TURNS=$(or $(TURNS),$(if $(LONG),all)) $(BIN)/pytest -m "$(if $(LONG),,not long)" $(or $(tests),e2e) --context $(E2E_CONTEXT)

e2e-web: venv web ## try the web app that runs (APP=address; by default that of make up) in a browser
	@$(BIN)/python -m local browser
	@$(FIND_APP) && cd web && npm run --silent e2e -- $(tests)

web-screens: venv web ## draw the pictures anew that e2e-web compares the web app's pages with (RECORD=1: with new answers of the running demo, too)
	@$(BIN)/python -m local browser
	@$(FIND_APP) && cd web && RECORD=$(RECORD) npm run --silent e2e -- screens --update-snapshots=all
	@$(BIN)/python scripts/shrink-pictures web/e2e/screens/*.png

web/speed/node_modules/.stamp: web/speed/package-lock.json
	@cd web/speed && npm ci --silent --no-audit --no-fund && touch node_modules/.stamp

web-speed: venv web web/speed/node_modules/.stamp ## measure how fast the running web app is for who uses it; fails under a bar (about 10 minutes)
	@$(BIN)/python -m local browser
	@$(FIND_APP) && cd web && npm run --silent speed -- $(tests)

test-hostile: venv web ## attack the running product (8 minutes; SHORT=1, 5, leaves most of the waiting out)
	@$(BIN)/python -m local fetch
	@SHORT=$(SHORT) $(BIN)/pytest -m "hostile$(if $(SHORT), and not long)" tests/hostile

test-faults: venv web ## kill, hang and fill parts under load (50 minutes; SHORT=1: 9; FAULT_SEED=n repeats one)
	@$(BIN)/python -m local fetch
	@SHORT=$(SHORT) FAULT_SEED=$(FAULT_SEED) $(BIN)/pytest -m faults $(or $(tests),tests/faults)

bench: venv web ## compare what the product costs with the least it could; fails under a bar (40 minutes; name="live sockets": only those)
	@$(BIN)/python -m local fetch
	@$(BIN)/python -m benchmarks $(name)

.cache/mutmut/.stamp: requirements-mutants.lock
	@$(PYTHON) -m venv --clear .cache/mutmut
	@.cache/mutmut/bin/pip install --quiet --disable-pip-version-check --require-hashes --no-deps --requirement $<
	@touch $@

mutants: venv .cache/mutmut/.stamp ## tell how many small changes of the domain modules their tests notice (at most 30 minutes a context; name="chat ticketing": only those)
	@PYTHONPATH=$$(echo $(abspath $(VENV))/lib/*/site-packages) nice -n 10 scripts/mutants .cache/mutants .cache/mutmut/bin/python $(name)

plumbing: ## count the lines per context that only connect it, and that a new one would repeat
	@$(PYTHON) scripts/plumbing

.PHONY: lint-types lint-rules web e2e-web web-screens web-speed statement plumbing plugin test-charts images kind-up kind-down e2e mutants up down reset status logs diff reconcile help venv lock lint format generated test test-apiserver test-hostile test-faults bench
