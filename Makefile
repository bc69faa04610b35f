# `make` without a target lists the common targets.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
MAKEFLAGS += --no-print-directory

# Programs for users are built without C, so that they run on any system.
export CGO_ENABLED := 0
# With the same flags everywhere, Go compiles each package once for builds, tests
# and checks. Programs are stripped anyway, and DWARF takes a quarter of the compiler's time.
GOBUILDFLAGS := -trimpath -buildvcs=false -gcflags=all=-dwarf=false
# Everything is built with our patches for wazero. make creates this file first, and starts again.
ifneq ($(filter-out help help-all clean,$(MAKECMDGOALS)),)
include bin/engine/flags.mk
endif
export GOFLAGS := $(strip $(filter-out $(GOBUILDFLAGS) -overlay=%,$(shell go env GOFLAGS)) $(GOBUILDFLAGS) $(ENGINEFLAGS))

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
# The linker sets the version. Go's own version stamp (-buildvcs) would run git, which fails if
# the clone belongs to another user.
GOBUILD := go build -ldflags='-s -w -X main.release=$(VERSION)'

# The Go modules to test. tools/ is only built.
MODULES  := . sdk runtime/builtin/bash
EXAMPLES := $(notdir $(patsubst %/main.go,%,$(wildcard examples/wasm/*/main.go)))
# Examples in other languages are committed as Wasm, because their toolchains are
# less common.
PREBUILT := $(wildcard examples/wasm/*/*.wasm)

FUZZTIME   ?= 10m
CHAOSTIME  ?= 10m
ATTEMPTS   ?= 1000000
SEED       ?=
SEEDS      ?= 100
SIMFLAGS   ?=
BENCHTIME  ?= 1s
BENCHCOUNT ?= 5
TESTFLAGS  ?=
RACEFLAGS  ?=
# STRICT=1 lets make test fail if a test is skipped because a program is missing.
STRICT     ?=
# FULL=1 adds the slow tests, such as those of examples and guides, and more cases of random tests.
FULL       ?=
# The version for make airflow-examples.
AIRFLOW    ?= 3.4.1
# For make driver-suites and make package-suites: the version of Python that tasks have, with pip.
PYTHON     ?= python3.14
RUNSUITES   = WINDROW_SUITES_PYTHON=$(PYTHON) WINDROW_SUITES_PARTS='$(PARTS)' WINDROW_SUITES_CASES=$(CASES) \
              go test ./test/e2e/suites -count 1 -v -timeout 24h
# The version for make signin-test.
KEYCLOAK   ?= 26.7.3
# The programs for make kubernetes-test.
KUBERNETES := kubernetes-server kubernetes-node kubernetes-client kubernetes-helm etcd coredns cni-plugins prometheus
# For make bench-compare, for example COMPAREFLAGS="-rounds 9 -only idle,drain".
COMPAREFLAGS ?=

##@ Use

COMMON := demo cluster build test format lint ci generate docs bench release clean help-all

.PHONY: help
help: ## list the common targets
	@for target in $(COMMON); do printf '  %-9s %s\n' $$target "$$(sed -n "s/^$$target:.*## //p" Makefile)"; done

.PHONY: help-all
help-all: ## list all targets, including the long test suites
	@awk 'BEGIN { FS = ":.*## " } \
		/^##@ / { printf "\n%s\n", substr($$0, 5) } \
		/^[a-z0-9-]+:.*## / { printf "  %-20s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

.PHONY: build
build: programs wasm ## build bin/windrowd, bin/windrow and the examples in bin/wasm/

.PHONY: page
page: ## build the web UI if its sources have changed
	@api/ui/build.sh

.PHONY: python
python: ## fetch Python's interpreter, which the programs embed
	@runtime/language/python/core/fetch.sh

.PHONY: programs
programs: python page
	@mkdir -p bin
	$(GOBUILD) -o bin/windrowd ./cmd/node
	$(GOBUILD) -o bin/windrow ./cmd/windrow

.PHONY: wasm
wasm: ## build the example modules in bin/wasm/
	@mkdir -p bin/wasm
	@for name in $(EXAMPLES); do \
		echo "bin/wasm/$$name.wasm"; \
		mode=exe; if grep -qs '"github.com/windrow-dev/windrow/sdk/guest"' examples/wasm/$$name/*.go; then mode=c-shared; fi; \
		GOOS=wasip1 GOARCH=wasm go build -buildmode=$$mode -ldflags='-s -w' -o "bin/wasm/$$name.wasm" "./examples/wasm/$$name"; \
	done
	@for file in $(PREBUILT); do \
		echo "bin/wasm/$${file##*/} (prebuilt)"; \
		cp "$$file" bin/wasm/; \
	done

.PHONY: client
client: ## compile the client for TypeScript if its sources have changed
	@sdk/javascript/client/build.sh

# In a new clone, the examples compile while the other parts download their packages.
.PHONY: demo
demo: ## start a node, run tasks and show their results
	@$(MAKE) -j 3 build
	@go run ./examples/demo

.PHONY: cluster
cluster: build ## start three servers and a worker on this machine, until you press Ctrl-C
	@tools/cluster.sh

.PHONY: docs
docs: ## build the documentation website in bin/site/
	@tools/site/build.sh

.PHONY: clean
clean: ## delete all build results
	rm -rf bin

.PHONY: release
release: python page ## build wheels, archives, Debian packages, checksums and an SBOM in bin/release/; TARGETS="linux/amd64" selects systems
	@packaging/release.sh $(TARGETS)

.PHONY: image
image: ## build the container image windrow:latest from bin/release/ (ENGINE=podman: without Docker)
	@packaging/container/build.sh

##@ Check

# One go test includes the module sdk, so that its packages are compiled once. It uses no cached results,
# because Go does not know which files the programs that tests start have read.
.PHONY: test
test: python page client ## run the tests of all Go modules, and print a summary; FULL=1 adds the slow ones
	@go build -o bin/test/summary ./test/testsummary
	@{ status=0; \
		$(GOTEST) $(LONGEST) ./... github.com/windrow-dev/windrow/sdk/... || status=1; \
		(cd runtime/builtin/bash && $(GOTEST) ./...) || status=1; \
		exit $$status; \
	} | tee bin/test/events.json | bin/test/summary $(if $(STRICT),-strict)

# A wrapper for python3, such as that of pyenv, can take half a second for each of the hundreds of calls.
REALPYTHON = $(dir $(shell python3 -c 'import sys; print(sys.executable)' 2>/dev/null))
GOTEST = PATH="$(addsuffix :,$(REALPYTHON))$$PATH" $(BESIDESANDBOXES) go test $(if $(FULL),,-short) -json -vet=off -count 1 -p $(TESTPROCS) -timeout 45m $(TESTFLAGS)
# These packages take longest, so they start first.
LONGEST := ./test/e2e ./test/e2e/python ./runtime/host
# The number of packages that are built or tested at the same time. Some of them mostly wait.
TESTPROCS := $(shell echo $$(($$(getconf _NPROCESSORS_ONLN) + 2)))
# Sandboxes run with nice 10. Beside compilers and tests with nice 0, they would get a thirtieth of a core.
# A process cannot lower its niceness, so that of the tests must stay below 10.
BESIDESANDBOXES := $(if $(filter 0,$(shell nice 2>/dev/null)),nice -n 7)

# The long forms of the end-to-end tests need a machine of their own. They print their figures.
LONG = WINDROW_LONG=1 go test -count 1 -v -timeout 3h

.PHONY: long
long: python page ## run the long forms of all end-to-end tests (hours)
	@$(LONG) -p 1 -skip TestMutants ./test/e2e/...

.PHONY: kills
kills: python page ## run the long forms of the tests that kill and stop processes
	@$(LONG) -run 'Kill|TestDeadWorker|TestStoppedWorker|TestReplacedDisk' ./test/e2e

.PHONY: large-file
large-file: python page ## send a file of 200 MiB through a cluster, and check the memory of its nodes
	@$(LONG) -run TestCallFiles_areStreamed ./test/e2e

.PHONY: partitions
partitions: python page ## run the long forms of the tests that cut the network (needs root)
	@$(LONG) -run TestPartitioned ./test/e2e

.PHONY: bad-networks
bad-networks: python page ## count the starts of tasks while links, servers and workers fail; ONLY selects events (needs root, pip and PostgreSQL)
	@$(LONG) -run 'TestRunningTasksSurvive/$(ONLY)' ./test/network

.PHONY: backlog
backlog: python page ## fill a server that has 2 GiB with tasks, until it refuses them (needs root)
	@$(LONG) -run TestBacklog ./test/e2e

.PHONY: power-cuts
power-cuts: python page ## run the long forms of the tests that cut the power of a disk (needs root)
	@$(LONG) -p 1 -run TestPowerLoss ./test/e2e ./cluster/store

.PHONY: mutants
mutants: python page ## break each promise on purpose, and check that its test notices; MUTANT selects some
	@$(LONG) -run '^TestMutants$$/$(MUTANT)' ./test/e2e

# Packages to test without the race detector. The nodes in end-to-end tests are
# built without it, so it would only slow down the tests themselves. The sandboxes of
# language runtimes have too little address space for it.
UNRACED := /test/e2e /test/chaos /examples/ /runtime/language/
# CI also skips the command line, which has few goroutines, and packages without any in their code
# and tests. Some of them start other programs, which are built without the race detector.
SEQUENTIAL := /bench/ /cmd/windrow /queue /workflow /cluster/command /cluster/catalog /cluster/state \
	/test/conformance /test/wasi /test/engine /test/guests /test/importrules /node/metrics /test/testnode /test/testsummary /test/readme \
	/packaging /runtime/source /runtime/upload /runtime/wasm /sdk/guest/schema /sdk/javascript/tasks /sdk/python /sdk/javascript/client /sdk/wire \
	/api/auth /api/msgpack /api/runs /api/settings /api/tasks /api/webhooks /cluster/backup /internal/keyring
# These packages take longest with the race detector, so they start first.
LONGESTRACED := ./cluster/store ./runtime/host ./cluster ./api

.PHONY: race
race: compiler python ## run all tests with the race detector (needs a C compiler)
	@$(call race,$(UNRACED))

.PHONY: race-short
race-short: compiler python ## run the short tests of concurrent packages with the race detector, like CI
	@$(call race,$(UNRACED) $(SEQUENTIAL),-short)

# CI compiles for the race detector while other tests wait.
.PHONY: race-build
race-build:
	@CGO_ENABLED=1 go list -race -export -test $$(go list ./... | grep -v $(addprefix -e ,$(UNRACED) $(SEQUENTIAL))) >/dev/null

.PHONY: compiler
compiler:
	@if ! command -v "$$(go env CC)" >/dev/null; then \
		echo "no C compiler ($$(go env CC)): the race detector cannot be built (Debian: apt-get install gcc libc6-dev)"; exit 1; \
	fi

# race SKIPPED,FLAGS
define race
status=0; for m in $(MODULES); do \
	first=; if [ "$$m" = . ]; then first="$(LONGESTRACED)"; fi; \
	(cd "$$m" && echo "go test -race $2 (in $$m)" && CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 \
		$(BESIDESANDBOXES) go test -race -vet=off -timeout 30m -p $(TESTPROCS) $2 $(RACEFLAGS) $$first $$(go list ./... | grep -v $(addprefix -e ,$1))) || status=1; \
done; exit $$status
endef

.PHONY: ui-test
ui-test: page programs client ## test the web UI in a headless Chromium
	@api/ui/test/run.sh

.PHONY: ui-images
ui-images: page programs ## take the screenshots in docs/images/
	@WINDROW_IMAGES=1 api/ui/test/run.sh

.PHONY: airflow-examples
airflow-examples: python ## run Airflow's own example DAGs (needs pip)
	@tmp=$$(mktemp -d); trap 'rm -rf "$$tmp"' EXIT; \
	pip download --quiet --no-deps --dest "$$tmp" apache-airflow-core==$(AIRFLOW); \
	python3 -m zipfile -e "$$tmp"/*.whl "$$tmp"; \
	AIRFLOW_EXAMPLES="$$tmp/airflow/example_dags" go test ./test/e2e/python -run TestAirflowExamples -v -count 1 -timeout 60m

.PHONY: airflow-differences
airflow-differences: python ## compare small DAGs with the recorded answers of Airflow, and run its providers (CASES=REGEXP)
	AIRFLOW_CASES='$(CASES)' go test ./test/e2e/python -run 'TestAirflow(Differences|Providers)' -count 1 -timeout 60m

.PHONY: airflow-record
airflow-record: ## record these answers again, with Airflow 2.11 and 3.3 (needs pip and PostgreSQL)
	@tmp=$$(mktemp -d); trap 'rm -rf "$$tmp"' EXIT; data=test/e2e/python/testdata/airflow; \
	for version in 2.11 3.3; do \
		python3 -m venv "$$tmp/$$version"; \
		of_image=; [ $$version != 2.11 ] || of_image='pandas==2.1.4 numpy<2'; \
		"$$tmp/$$version/bin/pip" install --quiet "apache-airflow==$$version.*" $$of_image pyarrow -r $$data/dags/requirements.txt -c cmd/windrow/project/providers.txt; \
		AIRFLOW_HOME="$$tmp/$$version" "$$tmp/$$version/bin/python" $$data/signatures.py $$data/signatures-$$version.json; \
	done; \
	"$$tmp/3.3/bin/python" $$data/names.py "$$tmp/2.11" "$$tmp/3.3" >sdk/python/windrow/airflow/_generated.py; \
	AIRFLOW_CASES='$(CASES)' AIRFLOW_ENVIRONMENTS="$$tmp" go test ./test/e2e/python -run TestAirflowRecord -count 1 -timeout 60m

.PHONY: newcomer
newcomer: ## run the first steps of the README in a fresh clone and time them
	@tools/newcomer.sh

.PHONY: vet
vet: gofmt ## run go vet and gofmt; make lint includes both
	@for m in $(MODULES); do (cd "$$m" && go vet ./...); done

GOFILES := find . \( -name .git -o -name node_modules -o -name testdata -o -path ./bin \) -prune -o -name '*.go' -print

# Unlike the linter, this also reads the files for other systems.
.PHONY: gofmt
gofmt:
	@bad=$$($(GOFILES) | xargs gofmt -l); \
	if [ -n "$$bad" ]; then echo "not formatted; run gofmt -w on:"; echo "$$bad"; exit 1; fi

.PHONY: lint
lint: lint-go lint-python lint-ui ## run the linters and type checks of all languages

.PHONY: lint-go
lint-go: export GOGC := 400
lint-go: export GOMEMLIMIT := 4GiB
lint-go: bin/tools/golangci-lint ## run the linter for Go
	@$< config verify
	@for m in $(MODULES); do (cd "$$m" && echo "golangci-lint (in $$m)" && "$(CURDIR)/$<" run --allow-parallel-runners --config "$(CURDIR)/.golangci.yaml" ./...); done

PYTOOLS := $(CURDIR)/bin/tools/python/bin

bin/tools/python/installed: tools/constraints.txt
	@python3 -m venv bin/tools/python
	@"$(PYTOOLS)/pip" install --quiet --no-compile --constraint $< mypy ruff
	@touch $@

.PHONY: lint-python
lint-python: ## check the style and the types of Python code (needs pip)
	@python3 -c 'import ensurepip' 2>/dev/null || { echo "NOT CHECKED: ruff and mypy need Python with venv (Debian: apt-get install python3-venv)"; exit 0; }; \
	$(MAKE) -s bin/tools/python/installed; \
	"$(PYTOOLS)/ruff" check --quiet; \
	"$(PYTOOLS)/ruff" format --check --quiet; \
	cd sdk/python && "$(PYTOOLS)/mypy" --cache-dir ../../bin/tools/python/cache windrow testdata/hints.py

.PHONY: lint-ui
lint-ui: ## check the format and the types of the web UI
	@tools/npm-ci.sh api/ui
	@npm run --silent --prefix api/ui check

.PHONY: format
format: bin/tools/python/installed ## format the Go code, the Python code and the web UI
	@$(GOFILES) | xargs gofmt -w
	@"$(PYTOOLS)/ruff" check --quiet --select I --fix
	@"$(PYTOOLS)/ruff" format --quiet
	@tools/npm-ci.sh api/ui
	@npm run --silent --prefix api/ui format

.PHONY: vuln
vuln: bin/tools/govulncheck ## check for known vulnerabilities in the code that is used
	@for m in $(MODULES); do ./tools/vuln.sh "$<" "$$m"; done

# Developers also use macOS. Compiling everything for two more systems would take minutes, and we have no
# assembly, so this only checks the types. make release compiles and links.
.PHONY: cross
cross: python bin/tools/typecheck ## check that the code is valid for other systems
	@for target in darwin/arm64 linux/arm64; do \
		echo "check the types for $$target"; \
		export GOOS=$${target%/*} GOARCH=$${target#*/} GOGC=400; \
		bin/tools/typecheck ./... github.com/windrow-dev/windrow/sdk/...; \
		(cd runtime/builtin/bash && "$(CURDIR)/bin/tools/typecheck" ./...); \
	done

.PHONY: release-verify
release-verify: python page ## build TARGETS twice, and compare the results
	@packaging/release.sh -verify $(TARGETS)

.PHONY: package-test
package-test: ## install the Debian package from bin/release/ in a container, and run tasks (needs root)
	@packaging/debian/test.sh

.PHONY: company-test
company-test: ## run the commands of docs/guides/production.md on containers and time them (needs root, and make release)
	@packaging/company/test.py

.PHONY: image-test
image-test: ## run the containers of the Compose file and of the Helm chart with podman
	@packaging/container/test.sh
	@ENGINE=podman packaging/container/build.sh >/dev/null
	@PATH="$$PATH:$(CURDIR)/bin/tools" python3 packaging/helm/test.py

.PHONY: kubernetes-test
kubernetes-test: ## run the commands of docs/guides/kubernetes.md in a real Kubernetes (needs root, micromamba, and make release)
	@[ -d bin/kubernetes ] || micromamba create --yes --quiet --prefix bin/kubernetes --channel conda-forge $(KUBERNETES)
	@KUBERNETES=bin/kubernetes packaging/kubernetes/test.py

.PHONY: dashboard-image
dashboard-image: programs ## draw the dashboard with data of a real cluster and Grafana's components, in bin/dashboard/
	@packaging/monitoring/preview/run.py

.PHONY: fuzz
fuzz: ## run every fuzz target for FUZZTIME (10m)
	@for m in $(MODULES); do ./tools/fuzz.sh "$$m" $(FUZZTIME); done

.PHONY: simulate
simulate: ## simulate a cluster with faults in virtual time, for SEEDS (100) seeds from SEED (1) on
	@go test ./test/simulation -count 1 -v -timeout 24h -args -seed $(or $(SEED),1) -seeds $(SEEDS) $(SIMFLAGS) | grep -v '^=== '

.PHONY: chaos
chaos: python page ## send random requests and cause faults on a real cluster for CHAOSTIME (10m)
	@WINDROW_CHAOS_SEED=$(SEED) WINDROW_CHAOS_TIME=$(CHAOSTIME) go test ./test/chaos -run TestChaos -count 1 -v -timeout 3h

.PHONY: functions
functions: python page ## kill processes KILLS (200) times under 1,000 durable functions, and as often during TRANSFERS (10000) with Django
	@WINDROW_TEST_FUNCTIONS=1000 WINDROW_TEST_OWN_IMAGES=3 WINDROW_TEST_KILLS=$(or $(KILLS),200) WINDROW_TEST_TRANSFERS=$(or $(TRANSFERS),10000) \
		go test ./test/chaos -run TestFunctions_$(ONLY) -count 1 -v -timeout 3h

.PHONY: function-model
function-model: python page ## compare PROGRAMS (1000) random durable functions with ordinary Python while sandboxes are killed; SEED repeats the programs
	@WINDROW_TEST_PROGRAMS=$(or $(PROGRAMS),1000) WINDROW_CHAOS_SEED=$(SEED) go test ./test/chaos -run TestModel_ -count 1 -v -timeout 1h

.PHONY: bench-functions
bench-functions: python page ## measure the steps of a function, beside Temporal if it is installed, and ASLEEP (100000) durable functions
	@go test ./test/chaos -run '^$$' -bench Functions_steps -benchtime 1x
	@if command -v temporal >/dev/null; then python3 test/bench/functions/temporal.py; fi
	@go test ./test/chaos -run '^$$' -bench Functions_asleep -benchtime $(or $(ASLEEP),100000)x -timeout 1h

.PHONY: isolation
isolation: python ## run ATTEMPTS (1000000) tasks in each language that leave marks for the next one
	@go test ./runtime/host -run TestMarks -count 1 -v -timeout 24h -args -attempts $(ATTEMPTS)

ENGINETEST := go test ./test/engine -vet=off -count 1 -v -timeout 1h
ENGINESEED  = -seed $(or $(SEED),0)

# One after the other, because the last one replaces bin/engine/.
.PHONY: engine-tests
engine-tests: ## run the five parts below; SEED selects other random programs
	@for part in amd64 arm64 mutants allocation wazero; do $(MAKE) engine-$$part; done

# compare GOARCH,QEMU,FUNCTIONS uses qemu for the architecture that this machine does not have.
compare = GOARCH=$1 $(ENGINETEST) $(if $(filter $1,$(shell go env GOHOSTARCH)),,-exec $2) -run 'TestResults|TestFaults' -args -functions $3 $(ENGINESEED)

.PHONY: engine-amd64
engine-amd64: ## compare the results of 20,000 random functions with V8, and of 4,000 as for old processors
	@$(call compare,amd64,qemu-x86_64,20000)
	@GODEBUG=cpu.bmi1=off $(call compare,amd64,qemu-x86_64,4000)

.PHONY: engine-arm64
engine-arm64: ## the same for 4,000 functions on arm64 (needs qemu-user)
	@$(call compare,arm64,qemu-aarch64,4000)

.PHONY: engine-mutants
engine-mutants: ## check that we accept none of 100,000 mutated modules and libraries that V8 refuses
	@$(ENGINETEST) -run 'TestMutants|TestLongForms' -args -mutants 100000 $(ENGINESEED)

.PHONY: engine-allocation
engine-allocation: python ## check the register allocation of our runtimes and wheels, for amd64 and arm64
	@$(ENGINETEST) -run TestAllocation -args -allocation $(ENGINESEED)

.PHONY: engine-wazero
engine-wazero: ## run wazero's own tests with our patches, and the long tests of guard pages
	@runtime/engine/prepare.sh -testdata
	@cd bin/engine/wazero && go test -vet=off -timeout 1h . ./experimental/... ./internal/engine/... ./internal/wasm/... ./internal/integration_test/...
	@go test ./runtime/sandbox -run 'TestGuard|FuzzEngine' -count 1 -timeout 1h -args -thorough

.PHONY: wasi-tests
wasi-tests: ## compare system calls and published WASI programs with wasmtime (needs pip); RECORD=1 records its answers
	@python3 -m pip install --quiet --upgrade --no-deps --no-compile --target bin/wasi/python --requirement test/wasi/testdata/requirements.txt
	@npm install --silent --ignore-scripts --no-save --force --prefix bin/wasi @esbuild/wasi-preview1@0.27.2
	@go test ./test/wasi -count 1 -v -timeout 1h -args -packages "$(CURDIR)/bin/wasi" $(if $(RECORD),-record)

.PHONY: python-packages
python-packages: python ## install common Python packages with compiled code, and use each in a task (needs pip)
	@$(LONG) -run TestPackages ./test/e2e/python

.PHONY: python-versions
python-versions: python ## load a project with each supported version of Celery and Django, and run its tasks (needs pip)
	@$(LONG) -run TestVersions ./test/e2e/python

.PHONY: drivers
drivers: python ## test the usual Go drivers in tasks, against real databases
	@WINDROW_TEST_DRIVERS=1 go test ./test/e2e/... -run TestDrivers -count 1 -v -timeout 30m

.PHONY: driver-suites
driver-suites: python ## run the test suites of Python's drivers directly and through a connection, and compare; SUITES, PARTS and CASES select some
	@$(RUNSUITES) -run 'TestDriverSuites/^($(or $(SUITES),.*))$$'

.PHONY: package-suites
package-suites: python ## run the test suites of Python and its common packages in a sandbox; SUITES, PARTS and CASES select some
	@$(RUNSUITES) -run 'TestPackageSuites/^($(or $(SUITES),.*))$$'

.PHONY: signin-test
signin-test: ## sign in with a real Keycloak (needs Java and Maven, and downloads 200 MB once)
	@mkdir -p bin/keycloak
	@[ -d bin/keycloak/keycloak-$(KEYCLOAK) ] || (cd bin/keycloak && mvn -q dependency:unpack -Dartifact=org.keycloak:keycloak-quarkus-dist:$(KEYCLOAK):zip -DoutputDirectory=$(CURDIR)/bin/keycloak)
	@WINDROW_TEST_KEYCLOAK=$(CURDIR)/bin/keycloak/keycloak-$(KEYCLOAK) go test ./test/e2e -run TestKeycloak -count 1 -v -timeout 20m

.PHONY: rolling-restart
rolling-restart: python page ## restart three servers and two workers three times each, under tasks that use connections
	@$(LONG) -run TestRollingRestart ./test/e2e/python

.PHONY: upgrade
upgrade: python page ## test a mixed cluster, and a rolling upgrade from the last release under load
	@$(LONG) -run 'TestUpgrade$$' ./test/chaos

.PHONY: bench
bench: bench-celery build ## compare real work with Celery, then run all other benchmarks
	@./tools/bench.sh $(BENCHTIME) $(BENCHCOUNT)

.PHONY: bench-celery
bench-celery: programs ## run the same applications on Windrow and on Celery, in turns (needs PYTHON, Redis and PostgreSQL); ROUNDS and ONLY select
	@[ -x bin/tools/bench/bin/pip ] || $(PYTHON) -m venv bin/tools/bench
	@bin/tools/bench/bin/pip install --quiet --requirement test/bench/celery/requirements.txt
	@go test ./test/bench/celery -count 1 -v -timeout 1h -args -bin "$(CURDIR)/bin/windrowd" -python "$(CURDIR)/bin/tools/bench/bin/python3" -rounds $(or $(ROUNDS),3) -only '$(ONLY)'

.PHONY: celery-tests
celery-tests: programs ## run Celery's own integration tests against a node; TESTS selects some
	@./tools/celery-tests.sh $(TESTS)

.PHONY: celery-tests-short
celery-tests-short: programs ## run those of these tests that take a minute
	@./tools/celery-tests.sh t/integration/test_inspect.py t/integration/test_tasks.py t/integration/test_group_chains.py

VARIANTS ?= plain hooks settings old side layout django cache

.PHONY: celery-diff
celery-diff: ## compare Windrow with a real worker of Celery; VARIANTS selects some, CELERY another version
	@WINDROW_CELERY_DIFF="$(VARIANTS)" WINDROW_CELERY=$(CELERY) go test -count=1 -timeout 30m -v -run TestCelery_answersAsARealWorker ./test/e2e/python

MEASURE = -count 1 -v -timeout 6h -args -bin "$(CURDIR)/bin/windrowd" $(BENCHFLAGS)

.PHONY: bench-endtoend
bench-endtoend: programs ## measure latency and throughput; BENCHFLAGS='-only idle,drain' selects
	@go test ./test/bench/endtoend $(MEASURE)

.PHONY: bench-modules
bench-modules: programs ## measure the memory for 1,000 Python modules
	@go test ./test/bench/modules $(MEASURE)

.PHONY: bench-search
bench-search: programs ## measure a search in a million tasks
	@go test ./test/bench/search $(MEASURE)

.PHONY: bench-workers
bench-workers: programs ## measure what the leader needs for each of 100 workers
	@go test ./test/bench/workers $(MEASURE)

.PHONY: soak
soak: programs ## run mixed work on a cluster for SOAKTIME (90m), and draw its memory, open files and disk use in bin/soak.svg
	@go test ./test/bench/soak $(MEASURE) -time $(or $(SOAKTIME),90m) -chart "$(CURDIR)/bin/soak.svg"

.PHONY: bench-compare
bench-compare: programs ## compare the performance with BASE=COMMIT
	@./tools/bench-compare.sh "$(BASE)" $(COMPAREFLAGS)

.PHONY: ci
ci: ## run all checks that a change must pass
	@bash .ci/run

##@ Generate

.PHONY: guests
guests: ## build the test guests in test/guests/wasm/ from C, Rust and WAT
	test/guests/build.sh

.PHONY: runtimes
runtimes: ## build the JavaScript runtime from SOURCES, and compare it with the committed one
	SOURCES="$(SOURCES)" runtime/language/javascript/build.sh -verify

.PHONY: wheelhouse
wheelhouse: ## build the wheels in packaging/wheelhouse/, or only WHEELS, and compare them with the committed ones (needs micromamba and apt)
	WINDROW_REBUILD_WHEELS=1 go test ./runtime/source/wheel -run 'TestWheelhouse/$(WHEELS)' -v -count 1 -timeout 3h

.PHONY: generate
generate: ## write the code and docs that follow from the declarations in sdk/wire
	go run ./api/generate
	go test ./api -run 'Descriptions|ClientTypes|Docs' -count 1 -update
	go test ./cmd/windrow -run 'TestReference|TestGolden/help' -count 1 -update
	go test ./test/formats -count 1 -update

.PHONY: golden
golden: ## write the golden log of an unreleased state machine version
	go test ./cluster/state -run TestGoldenLog -count 1 -v -golden

.PHONY: release-data
release-data: python page ## write the data directory and the backup that all versions after VERSION must open
	go test ./test/chaos -run TestReleases_record -count 1 -args -record $(VERSION)

bin/engine/flags.mk: go.mod runtime/engine $(wildcard runtime/engine/*)
	@runtime/engine/prepare.sh

bin/tools/nfpm: packaging/tools/go.mod packaging/tools/go.sum
	go build -C packaging/tools -o ../../$@ tool
	@touch $@

bin/tools/%: tools/go.mod tools/go.sum $(wildcard tools/*/*.go)
	@echo "building the tools of tools/go.mod, once"
	go build -C tools -ldflags='-s -w' -o ../bin/tools/ tool
	@touch $@
