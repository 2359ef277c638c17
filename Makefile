# Run `make help` for a list of targets. Options are lower case and go on the command line
# (`make logs follow=1`). Upper-case names are environment variables or constants of this file.
SHELL := /bin/bash
.DEFAULT_GOAL := help
PYTHON ?= python3
VENV := .venv
KIND_NAME ?= eventonight
KUBECONFIG ?= $(CURDIR)/.cache/kind/$(KIND_NAME).kubeconfig
E2E_CONTEXT ?= kind-$(KIND_NAME)
BIN := $(VENV)/bin
# Without cached bytecode, every process of the stack would compile all packages again.
export PYTHONDONTWRITEBYTECODE :=
# `make node` links the locked Node.js into this folder.
export PATH := $(CURDIR)/.cache/bin:$(PATH)
# A shell snippet that exports the URL of the web app: app=URL, or else the URL of `make up`.
FIND_APP = APP=$(or $(app),$$($(BIN)/python -m local address)) && export APP
# Modules that a service imports only when it starts serving. `make venv` precompiles them too.
IMPORTED_LATE := services.kit.http.server, httpcore, anyio._backends._asyncio
COMPILE := .cache/lock/bin/uv pip compile --quiet --upgrade --universal --python-version 3.11 --generate-hashes --no-header --no-annotate

# Make ignores unknown variables, so a mistake such as LONG=1 would silently run fewer tests.
$(foreach option,LONG SMOKE SHORT RECORD APP NOSEED part do,$(if $(filter command,$(origin $(option))),\
	$(error $(option): unknown option, see make help)))

##@ Local stack

STACK_OPTIONS = $(if $(monitoring),--monitoring) \
	$(foreach option,payments branding archive_seconds map_style map_dark_style map_origins geocoder geocoder_api,$(if $($(option)),--$(subst _,-,$(option)) '$($(option))'))

up: ## start the stack with demo data [no_seed=1] [payments=none|stripe] [branding=FILE] [monitoring=1] [archive_seconds=60] [map_style=URL] [geocoder=URL]
	@flock --nonblock Makefile true || echo 'Another `make up` is running. Waiting for its build to finish.'
	@flock --close Makefile $(MAKE) --silent venv web
	@$(BIN)/python -m local up $(if $(no_seed),--no-seed) $(STACK_OPTIONS)

down: venv ## stop the stack and keep its data
	@$(BIN)/python -m local down

restart: venv ## restart one component, even if it hangs: component=NAME
	@$(BIN)/python -m local restart $(component)

reset: venv ## stop the stack and delete its data, but not its backups [keep_payments=1: keep the payment simulator's data]
	@$(BIN)/python -m local reset $(if $(keep_payments),--keep-payments)

backup: venv ## back up the running stack into .local-backup or ETN_BACKUP [list=1: only show the restorable times]
	@$(BIN)/python -m local backup $(if $(list),--list)

restore: venv web ## restore a backup into an empty stack and start it [to=TIME] [orphaned_payments=list] [options of up]
	@$(BIN)/python -m local restore --to '$(to)' $(if $(orphaned_payments),--orphaned-payments '$(orphaned_payments)') $(STACK_OPTIONS)

status: venv ## show the state, port and memory of each component [tonight=1: show the health of ticket sales]
	@$(BIN)/python -m local status $(if $(tonight),--tonight)

logs: venv ## show recent log lines [component=NAME] [follow=1]
	@$(BIN)/python -m local logs $(component) $(if $(follow),--follow)

admin-code: venv ## print a one-time code for the demo administrator, marta.admin
	@$(BIN)/python -m local admin-code

diff: venv ## show drift from manifests/local.yaml without changing anything; fails if there is drift
	@$(BIN)/python -m local diff

dlq: venv ## inspect or replay dead letters [action=list|show|replay] [queue=NAME] [limit=N]
	@$(BIN)/python -m local dlq $(or $(action),list) $(queue) $(if $(limit),--limit $(limit))

statement: venv ## print and verify the sales statement of an event: event=ID
	@$(BIN)/python -m local statement $(event)

# The shell reads the reference from the environment, because free text may contain quotes.
payouts: venv ## list, record or retry payouts to organizers [action=list|record|retry] [event=ID] [amount=64.50] [reference=TEXT]
	@$(BIN)/python -m local payouts $(or $(action),list) $(event) $(if $(amount),--amount '$(amount)') $(if $(reference),--reference="$$reference")

reconciliation: venv ## compare the ledger with the payment provider's balance [action=list|run|accept] [subject=SUBJECT]
	@$(BIN)/python -m local reconciliation $(or $(action),list) $(if $(subject),'$(subject)')

rehearse: venv ## try each Stripe call with the test key in PAYMENTS_SECRET_KEY [simulator=1: use the running stack] [currency=EUR] [country=IT] [account=ID] [manual=1]
	@$(BIN)/python -m $(if $(simulator),local rehearse --,services rehearse) $(if $(currency),--currency '$(currency)') $(if $(country),--country '$(country)') \
		$(if $(account),--account '$(account)') $(if $(manual),--manual-payouts)

reconcile: venv ## repair drift from manifests/local.yaml
	@$(BIN)/python -m local reconcile

##@ Development

help: ## show this list
	@awk -F ':.*## ' '/^##@/ { printf "\n%s\n", substr($$0, 5) } \
		/^[a-z0-9-]+:.*## / { printf "  %-18s%s\n", $$1, $$2 }' $(MAKEFILE_LIST)

$(VENV)/.stamp: requirements/dev.lock requirements/uv.lock pyproject.toml
	@$(PYTHON) -c 'import sys; sys.exit("Python 3.11 or newer is needed") if sys.version_info < (3, 11) else None'
	@echo "Installing Python packages from requirements/dev.lock into $(VENV) (about a minute the first time)"
	@$(BIN)/python -m pip --version > /dev/null 2>&1 || $(PYTHON) -m venv --clear $(VENV)
	@$(BIN)/python -m pip install --quiet --disable-pip-version-check --require-hashes --no-deps --requirement requirements/uv.lock
	@$(BIN)/uv pip sync --quiet --python $(BIN)/python --require-hashes requirements/dev.lock
	@$(BIN)/uv pip install --quiet --python $(BIN)/python --no-deps --no-build-isolation --editable .
	@# Precompile the bytecode, so that the services do not all compile it during their first start.
	-@$(BIN)/python -c 'import $(IMPORTED_LATE), services.catalogue; services.catalogue.dependencies()'
	@touch $@

venv: $(VENV)/.stamp ## install the Python environment from the hashed lock

lock: node ## upgrade all dependencies and rewrite the lock files (needs micromamba)
	@$(PYTHON) -m venv .cache/lock && .cache/lock/bin/pip install --quiet uv
	@$(COMPILE) pyproject.toml --output-file requirements/runtime.lock
	@$(COMPILE) pyproject.toml --group dev --output-file requirements/dev.lock
	@$(COMPILE) --group mutants --output-file requirements/mutants.lock
	@$(COMPILE) --group docs --output-file requirements/docs.lock
	@echo uv | $(COMPILE) - --output-file requirements/uv.lock
	@echo hatchling | $(COMPILE) - --output-file requirements/build.lock
	@echo py-rattler | $(COMPILE) - --output-file requirements/rattler.lock
	@cd web && npm run --silent lock
	@cd docs/site && npm install --silent --package-lock-only
	@$(PYTHON) scripts/lock-conda-forge

node:
	@$(PYTHON) -m local.conda node

web/node_modules/.stamp: web/package-lock.json web/package.json | node
	@echo "Installing npm packages from web/package-lock.json (20 s the first time)"
	@cd web && npm ci --silent --no-audit --no-fund && touch node_modules/.stamp

# Vite writes index.html before the build ends, so this marker file detects an interrupted build.
UNFINISHED := .cache/web.unfinished
.PHONY: $(UNFINISHED)
services/frontend/files/index.html: $(wildcard $(UNFINISHED)) web/node_modules/.stamp web/index.html web/vite.config.ts $(shell find web/src web/public web/build -path web/src/api/types -prune -o -type f -print)
	@echo "Building the web app"
	@mkdir -p .cache && touch $(UNFINISHED)
	@cd web && npm run --silent build -- --logLevel warn && touch ../$@
	@rm $(UNFINISHED)

# The fonts for ticket PDFs.
services/ticketing/files/fonts/.stamp: web/node_modules/.stamp web/build/ticket-fonts.js
	@rm -rf $(@D) && cd web && node build/ticket-fonts.js ../$(@D) && touch ../$@

# The fonts for the demo's flyers.
services/seed/files/fonts/.stamp: web/node_modules/.stamp web/build/flyer-fonts.js
	@rm -rf $(@D) && cd web && node build/flyer-fonts.js ../$(@D) && touch ../$@

# The Swagger UI files that every service serves under /docs.
SWAGGER_UI := $(addprefix services/kit/http/api_docs/files/,swagger-ui.css swagger-ui-bundle.js favicon-32x32.png LICENSE NOTICE swagger-ui-bundle.js.LICENSE.txt)
$(SWAGGER_UI): web/node_modules/.stamp
	@mkdir -p $(@D) && cp web/node_modules/swagger-ui-dist/$(@F) $@.new && mv $@.new $@

# The offline city list of the events service.
CITIES := services/events/files/cities.sqlite
$(CITIES): $(VENV)/.stamp scripts/cities services/events/domain/venues.py services/contracts/folding.py
	@mkdir -p $(@D) && $(BIN)/python scripts/cities $@.new && mv $@.new $@

web: $(CITIES) services/frontend/files/index.html services/ticketing/files/fonts/.stamp services/seed/files/fonts/.stamp $(SWAGGER_UI) ## build the web app and the static files that the services need

lint: lint-style lint-types lint-generated lint-web docs ## check style, import contracts, types, generated files and documentation

lint-style: venv ## check only the Python style and the import contracts
	@$(BIN)/ruff format --check --quiet .
	@$(BIN)/ruff check --quiet .
	@mkdir -p .cache
	@$(BIN)/lint-imports --no-cache --config pyproject.toml > .cache/imports.log 2>&1 || { cat .cache/imports.log; exit 1; }

lint-types: venv ## check only the Python types
	@$(BIN)/mypy --no-error-summary

lint-generated: venv ## check only that generated files are up to date
	@$(MAKE) --no-print-directory generated output=.cache/generated
	@scripts/compare-generated .cache/generated

lint-web: web/node_modules/.stamp ## check only the web app
	@cd web && npm run --silent lint

format: venv ## format the Python code and apply safe lint fixes
	@$(BIN)/ruff format . && $(BIN)/ruff check --fix .

generated: venv ## regenerate the API documents, CRD, metrics reference, dashboards, SLO rules and chart files
	@scripts/generate $(or $(output),.)

.cache/docs/.stamp: requirements/docs.lock docs/site/package-lock.json | venv node
	@$(BIN)/uv venv --quiet --clear --python $(BIN)/python $(@D)
	@$(BIN)/uv pip sync --quiet --python $(@D)/bin/python --require-hashes $<
	@cd docs/site && npm ci --silent --no-audit --no-fund
	@touch $@

docs: .cache/docs/.stamp ## build the documentation site in dist/docs and check its links [serve=1: serve it on port 8000]
	@NO_MKDOCS_2_WARNING=1 .cache/docs/bin/mkdocs $(if $(serve),serve --livereload,build --strict)

##@ Tests

# Test selection (see CONTRIBUTING.md). Only the command line sets these, never the environment.
long :=
smoke :=
short := $(smoke)
service :=
feature :=
tests :=
suites := lint test-coverage test-hostile test-sharded test-faults test-browser test-cluster test-release test-counterparts
unexport PYTEST_ADDOPTS
ifneq ($(filter-out 1,$(long) $(smoke) $(short)),)
$(error long, smoke and short: expected 1 or no value)
endif

# make test runs the tests that need servers in two processes, one for each core.
STORAGE := service and not in_process
INTEGRATION := service and in_process or broker or journey
SYSTEM := system or hostile
REPORTS := $(CURDIR)/.cache/reports
PYTEST := $(BIN)/pytest
# The tests of some services are in more than one folder.
TESTS_OF_events := tests/search
TEST_PATHS = $(or $(tests),$(if $(service),tests/$(service) $(TESTS_OF_$(service))))
VITEST_PATH = $(wildcard web/tests/$(service))
# $(call pytest,STAGE,MARKERS) runs the tests with these markers and writes the stage's report.
pytest = $(PYTEST) -m "($(2))$(if $(long),, and not long)$(if $(short), and not extended)" $(TEST_PATHS) \
	$(if $(long),-o faulthandler_timeout=3600) --junit-xml=$(REPORTS)/$(1).xml
with_smoke = $(1)$(if $(smoke), and smoke)

test-tools: venv web
	@$(BIN)/python -m local fetch

test-vitest: web/node_modules/.stamp ## run the web app's unit tests [service=x]
	@cd web && npm run --silent test -- $(VITEST_PATH:web/%=%) --allowOnly=false \
		--reporter=dot --reporter=junit --outputFile.junit=$(REPORTS)/vitest.xml
	@scripts/test-summary $(REPORTS) vitest

test-unit: venv web $(if $(VITEST_PATH),test-vitest) ## run the tests that need no server [service=x]
	@$(call pytest,unit,unit)

test-service: venv web $(if $(VITEST_PATH),test-vitest) ## run the unit, storage and HTTP tests of one service: make test-service service=ticketing
	@$(call pytest,service,unit or service)

test-feature: venv web ## run the unit, storage and HTTP tests of one ticketing feature: make test-feature feature=door
	$(if $(and $(feature),$(wildcard tests/ticketing/$(feature)/test_*.py)),,$(error feature: expected a folder of tests/ticketing, such as door))
	@$(MAKE) --no-print-directory test-service tests=tests/ticketing/$(feature)

simulate: steps := 10000
simulate: test-tools ## run the ticketing simulation, and print its number of steps [steps=10000] [seed=N]
	@SIMULATION_STEPS=$(steps) $(if $(seed),TEST_SEED=$(seed)) $(PYTEST) -m long -o faulthandler_timeout=0 \
		tests/ticketing/test_money_simulation.py::test_long_simulation_breaks_no_rule

test-storage: test-tools ## run the tests of repositories and use cases on MongoDB [short=1]
	@$(call pytest,storage,$(STORAGE))

test-integration: test-tools ## run every service in process, the broker tests and the journeys [short=1]
	@$(call pytest,integration,$(INTEGRATION))

test: test-tools ## run lint and the unit, storage and integration tests before a commit [long=1: also the long and extended ones]
	@echo "Running test-integration, lint, test-storage and test-unit, two at a time. Each prints its output when it ends."
	@$(MAKE) --no-print-directory --jobs=2 --output-sync=target --assume-old=test-tools \
		test-integration lint test-storage test-unit short=$(if $(long),,1)
	@scripts/test-summary $(REPORTS) vitest unit storage integration

test-system: test-tools ## test permissions, contract, privacy, Keycloak, sockets, operator and attacks on the full stack [short=1] [long=1]
	@$(BIN)/python -m local prometheus
	@$(call pytest,system,$(SYSTEM))

test-hostile: test-tools ## run only the attacks of test-system [long=1]
	@$(call pytest,hostile,hostile)

test-sharded: test-tools ## run the journeys on a MongoDB cluster with two shards and two routers
	@TEST_SHARDED=1 $(call pytest,sharded,journey)

test-faults: test-tools ## kill, freeze and fill components under load [smoke=1] [short=1: less load, fewer kills]
	@SHORT=$(short) $(call pytest,faults,$(call with_smoke,faults))

test-browser: venv web ## run e2e-web against a temporary stack [smoke=1]
	@scripts/with-stack make --no-print-directory e2e-web app= record=

test-charts: venv ## check the rendered charts (needs helm and kubeconform)
	@$(BIN)/python -m local prometheus
	@$(call pytest,charts,charts)

test-apiserver: venv ## test the CRD, operator and plugin against an API server (needs KUBEBUILDER_ASSETS and helm) [smoke=1] [long=1]
	@$(call pytest,apiserver,$(call with_smoke,apiserver))

sequences: venv ## run sequences of operations against an API server (needs what test-apiserver needs) [seeds=5-20]
	@$(if $(seeds),SEQUENCE_SEEDS=$(seeds)) $(PYTEST) -m long -o faulthandler_timeout=0 $(tests) \
		tests/operator/sequences/test_sequences.py

test-kind: venv web ## run e2e against a temporary kind cluster [smoke=1] [long=1] [policies=1]
	@MONITORING=$(if $(smoke),,1) scripts/with-cluster make --no-print-directory e2e

test-cluster: ## run test-charts, test-apiserver and test-kind [smoke=1] [long=1] [policies=1]
	@.ci/cluster smoke=$(smoke) long=$(long)

test-coverage: PYTEST := $(BIN)/coverage run -m pytest
test-coverage: long := 1
test-coverage: test-tools test-vitest ## run the unit, integration and system tests, and fail if coverage is below fail_under
	@$(BIN)/python -m local prometheus
	@$(BIN)/coverage erase
	@$(call pytest,coverage,unit or $(STORAGE) or $(INTEGRATION) or system)
	@$(BIN)/coverage combine --quiet
	@$(BIN)/coverage report

test-full: ## run every test, which takes hours [suites="test-faults test-browser": only those]
	$(if $(strip $(suites)),,$(error suites is empty: name at least one test target))
	@$(MAKE) --no-print-directory --keep-going --jobs=1 $(suites) long=1

test-ids: venv web ## list the tests that .ci/run selects
	@set -o pipefail; $(PYTEST) --collect-only --quiet tests e2e \
		-m "(unit or $(STORAGE) or $(INTEGRATION) or $(SYSTEM) or charts or smoke) and not (long or extended)" | grep :: | sort
	@set -o pipefail; cd web && npx vitest list | sort
	@cd web && npm run --silent e2e -- --list --reporter=list --grep @smoke

##@ Kubernetes

# With policies=1, every target that creates a cluster also makes it enforce NetworkPolicies.
ifneq ($(policies),)
export ENFORCE_POLICIES := 1
endif

plugin: ## build the kubectl plugin as a single file, dist/kubectl-etn
	@$(PYTHON) scripts/plugin dist/kubectl-etn

images: web ## build the image of the services, the web app and the operator
	@scripts/kind images

kind-up: web ## create a kind cluster and install the product, or deploy changes to it [monitoring=1] [policies=1: enforce NetworkPolicies]
	@MONITORING=$(monitoring) scripts/kind up

kind-down: ## delete the kind cluster
	@scripts/kind down

e2e: venv ## test the cluster named by KUBECONFIG and E2E_CONTEXT, by default that of kind-up [smoke=1] [long=1]
	@KUBECONFIG=$(KUBECONFIG) $(call pytest,e2e,$(call with_smoke,e2e and not release and not chaos and not counterparts)) $(if $(filter e2e%,$(tests)),,e2e) --context $(E2E_CONTEXT)

e2e-counterparts: venv ## test the cluster of kind-up monitoring=1 against kube-router, Traefik and the other counterparts [tests=FILE]
	@$(RELEASE_TOOLS) && KUBECONFIG=$(KUBECONFIG) $(call pytest,counterparts,counterparts) --verbose \
		$(if $(filter e2e%,$(tests)),,e2e/counterparts) --context $(E2E_CONTEXT)
e2e-counterparts: long := 1

test-counterparts: venv web ## run e2e-counterparts against a temporary cluster (needs Go) [tests=FILE]
	@.ci/counterpart-tests tests='$(tests)'

scenario :=
chaos: venv web ## inject faults during a sale on a temporary three-node kind cluster [scenario="redis drain": only those] [policies=1]
	@scripts/chaos all $(scenario)

chaos-up: venv web ## create the three-node cluster for chaos-run; kind-down deletes it
	@scripts/chaos up

chaos-run: venv ## run the chaos scenarios on the cluster of chaos-up [scenario="redis drain": only those]
	@scripts/chaos run $(scenario)

##@ Releases

# A shell snippet that puts the locked cosign, crane and syft on the PATH, if micromamba is installed.
RELEASE_TOOLS = if command -v micromamba >/dev/null; then PATH=$$($(BIN)/python -m local.conda release):$$PATH; fi
snapshot :=
release: venv web ## build, push and sign a release: registry=PREFIX key=FILE [platforms=linux/amd64,linux/arm64] [snapshot=1]
	@$(RELEASE_TOOLS) && $(BIN)/python scripts/release publish --registry '$(registry)' --key '$(key)' \
		--platforms '$(platforms)' $(if $(filter 1,$(snapshot)),--snapshot)

release-up: venv web ## create a kind cluster and a local registry, and install the previous release [previous=COMMIT]
	@$(RELEASE_TOOLS) && PYTHONPATH=tests $(BIN)/python -m e2e.release up $(previous)

release-down: venv ## delete the cluster and the registry of release-up
	@PYTHONPATH=tests $(BIN)/python -m e2e.release down

# The upgrade test comes first, so that it starts from a new installation of the previous release.
# The sequences come last, because they delete the installation.
e2e-release: venv ## test upgrades and automatic updates on the cluster of release-up [tests='-k NAME']
	@$(RELEASE_TOOLS) && KUBECONFIG=$(KUBECONFIG) $(call pytest,release,release) --verbose --randomly-dont-reorganize \
		-o faulthandler_timeout=5400 \
		e2e/release/test_upgrade.py e2e/release/test_update.py e2e/release/test_sequences.py --context $(E2E_CONTEXT)

test-release: ## run e2e-release against a temporary cluster and registry [previous=COMMIT] [policies=1]
	@.ci/release-tests previous=$(previous)

##@ Browser tests against a running stack

e2e-web: venv web ## run the Playwright tests, by default against make up [app=URL] [smoke=1] [tests=NAME]
	@$(BIN)/python -m local browser
	@$(FIND_APP) && cd web && npm run --silent e2e -- $(tests) $(if $(smoke),--grep @smoke)
	@scripts/test-summary $(REPORTS) browser

web-screens: venv web ## update the reference screenshots [record=1: also record the demo's API responses again]
	@$(BIN)/python -m local browser
	@$(FIND_APP) && cd web && RECORD=$(record) npm run --silent e2e -- screens --update-snapshots=all
	@$(BIN)/python scripts/shrink-pictures web/e2e/screens/*.png

emails: venv web/node_modules/.stamp ## render a sample of every email into dist/emails [language=en] [screenshots=1]
	@rm -rf dist/emails
	@PYTHONPATH=tests $(BIN)/python -m notifications.email_preview dist/emails $(or $(language),en)
	@$(if $(screenshots),$(BIN)/python -m local browser && cd web && node build/email-screens.js ../dist/emails)
	@echo "Open dist/emails/index.html"

##@ Measurements

web/speed/node_modules/.stamp: web/speed/package-lock.json | node
	@cd web/speed && npm ci --silent --no-audit --no-fund && touch node_modules/.stamp

# The services and the built web app of the commit that `make web-speed` compares with.
SPEED_AGAINST = $(if $(against),$(CURDIR)/.cache/speed-against/$(shell git rev-parse --verify "$(against)^{commit}"))
$(CURDIR)/.cache/speed-against/%/.stamp: | node
	@rm -rf $(@D) && mkdir -p $(@D) && git archive $* services web | tar -x -C $(@D)
	@cd $(@D)/web && npm ci --silent --no-audit --no-fund && npm run --silent build -- --logLevel warn
	@rm -rf $(@D)/web && touch $@

web-speed: venv web web/speed/node_modules/.stamp $(SPEED_AGAINST:=/.stamp) ## measure how fast the running web app loads and responds (about 10 minutes) [against=COMMIT]
	@$(BIN)/python -m local browser
	@$(FIND_APP) && cd web && AGAINST=$(SPEED_AGAINST) npm run --silent speed -- $(tests)

bench: venv web ## measure performance ratios and fail on a regression [name="live sockets": only those] [name="costs onsale.email" against=COMMIT] [breakdown=1]
	@$(BIN)/python -m local fetch
	@$(BIN)/python -m benchmarks $(name) $(if $(against),--against $(against)) $(if $(breakdown),--breakdown)

.cache/mutmut/.stamp: requirements/mutants.lock
	@$(PYTHON) -m venv --clear .cache/mutmut
	@.cache/mutmut/bin/pip install --quiet --disable-pip-version-check --require-hashes --no-deps --requirement $<
	@touch $@

mutants: venv .cache/mutmut/.stamp ## run mutation tests on the domain modules, up to 30 minutes per service [name="chat ticketing"]
	@PYTHONPATH=$$(echo $(abspath $(VENV))/lib/*/site-packages) nice -n 10 scripts/mutants .cache/mutants .cache/mutmut/bin/python $(name)

.PHONY: up down restart reset backup restore status logs admin-code diff dlq statement payouts reconciliation rehearse reconcile help venv lock node web
.PHONY: lint lint-style lint-types lint-generated lint-web format generated docs plugin images kind-up kind-down
.PHONY: test test-tools test-vitest test-unit test-service test-feature test-storage test-integration test-system test-hostile test-sharded
.PHONY: test-faults test-browser test-charts test-apiserver test-kind test-cluster test-coverage
.PHONY: chaos chaos-up chaos-run e2e-counterparts test-counterparts
.PHONY: release release-up release-down e2e-release test-release
.PHONY: test-full test-ids e2e e2e-web web-screens emails web-speed bench mutants simulate
