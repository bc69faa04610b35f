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
# Everything is built with our patches for wazero. make prepares them first, because it includes this empty file.
unexport GOWORK
ifneq ($(filter-out help help-all clean,$(MAKECMDGOALS)),)
include bin/engine/ready.mk
endif
export GOFLAGS := $(strip $(filter-out $(GOBUILDFLAGS),$(shell go env GOFLAGS)) $(GOBUILDFLAGS))
# The compiler takes a sixth less time if it collects garbage less often.
COMPILE := GOGC=400 go

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
# The linker sets the version. Go's own version stamp (-buildvcs) would run git, which fails if
# the clone belongs to another user.
GOBUILD := $(COMPILE) build -ldflags='-s -w -X main.release=$(VERSION)'

# The Go modules to test. tools/ is only built.
MODULES  := . sdk runtime/builtin/bash
EXAMPLES := $(notdir $(patsubst %/main.go,%,$(wildcard examples/wasm/*/main.go)))
# Examples in other languages are committed as Wasm, because their toolchains are
# less common.
PREBUILT := $(wildcard examples/wasm/*/*.wasm)

TESTFLAGS  ?=
RACEFLAGS  ?=
# STRICT=1 lets make test fail if a test is skipped because a program is missing.
STRICT     ?=
# FULL=1 adds the integration tests, and more cases of random tests.
FULL       ?=
# PRECOMPILE=1 builds windrowd with the machine code of Python and JavaScript. That is the default only for make release.
PRECOMPILE ?=

##@ Use

COMMON := demo cluster build test format lint ci generate docs bench release clean help-all

.PHONY: help
help: ## list the common targets
	@for target in $(COMMON); do printf '  %-9s %s\n' $$target "$$(sed -n "s/^$$target:.*## //p" $(MAKEFILE_LIST))"; done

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

.PHONY: javascript
javascript: ## bundle the libraries of JavaScript tasks if their sources have changed
	@runtime/language/javascript/platform/build.sh

.PHONY: shell
shell: runtime/builtin/dist/bash.wasm.gz ## build the shell of windrow.bash if its sources have changed

runtime/builtin/dist/bash.wasm.gz: $(filter-out %_test.go,$(wildcard runtime/builtin/bash/* sdk/guest/*.go sdk/guest/*/*.go))
	@GOGC=400 runtime/builtin/bash/build.sh

.PHONY: embedded
embedded: python javascript page shell

.PHONY: programs
programs: embedded
	@mkdir -p bin
	@echo "building bin/windrowd and bin/windrow"
ifeq ($(PRECOMPILE),1)
	@packaging/precompile/build.sh
	@$(GOBUILD) -overlay=bin/precompiled/overlay.json -o bin/windrowd ./cmd/node
else
	@$(GOBUILD) -o bin/windrowd ./cmd/node
endif
	@$(GOBUILD) -o bin/windrow ./cmd/windrow

.PHONY: wasm
wasm: ## build the example modules in bin/wasm/
	@mkdir -p bin/wasm
	@for name in $(EXAMPLES); do \
		echo "bin/wasm/$$name.wasm"; \
		mode=exe; if grep -qs '"github.com/windrow-dev/windrow/sdk/guest"' examples/wasm/$$name/*.go; then mode=c-shared; fi; \
		GOOS=wasip1 GOARCH=wasm $(COMPILE) build -buildmode=$$mode -ldflags='-s -w' -o "bin/wasm/$$name.wasm" "./examples/wasm/$$name"; \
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
	@$(MAKE) -j 3 build EXAMPLES='log-etl grade-updates course-structure sales-etl' PREBUILT=
	@go run ./examples/demo

.PHONY: cluster
cluster: build ## start three servers and a worker on this machine, until you press Ctrl-C
	@tools/cluster.sh

.PHONY: docs
docs: ## build the documentation website in bin/site/
	@tools/site/build.sh

.PHONY: clean
clean: ## delete all build results
	rm -rf bin go.work go.work.sum

.PHONY: release
release: embedded ## build wheels, archives, Debian packages, checksums and an SBOM in bin/release/; TARGETS="linux/amd64" selects systems
	@packaging/release.sh $(TARGETS)

.PHONY: image
image: ## build the container image windrow:latest from bin/release/ (ENGINE=podman: without Docker)
	@packaging/container/build.sh

##@ Check

# It uses no cached results, because Go does not know which files the programs that tests start have read.
.PHONY: test
test: embedded client ## run the unit tests, and tasks on a real cluster; FULL=1 runs all tests except the long suites
	@go build -o bin/test/summary ./test/testsummary
	@$(GOTEST) $(if $(FULL),$(LONGEST) work,./test/smoke $$(go list work | grep -Ev $(INTEGRATION:%=-e '/windrow/%$$'))) | \
		tee bin/test/events.json | bin/test/summary $(if $(STRICT),-strict) $(if $(FULL),,-quick)

# The packages that only FULL=1 tests, because they start nodes or sandboxes, or compile guests.
INTEGRATION := cmd/node cmd/windrow examples/.* node node/(backups|hostcalls|inspect|placement|workerscope) packaging.* \
	runtime/(host|language.*|sandbox|upload) test/(bench.*|chaos|conformance|e2e.*|engine|network|nodejs|simulation|suite|testnode.*|testservice|wasi)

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

# Packages to test without the race detector. The nodes in end-to-end tests are
# built without it, so it would only slow down the tests themselves. The sandboxes of
# language runtimes have too little address space for it.
UNRACED := /test/e2e /test/smoke /test/network /test/nodejs /test/chaos /examples/ /runtime/language/
# CI also skips the command line, which has few goroutines, and packages without any in their code
# and tests. Some of them start other programs, which are built without the race detector.
SEQUENTIAL := /bench/ /cmd/windrow /queue /workflow /cluster/command /cluster/catalog /cluster/state \
	/test/conformance /test/wasi /test/engine /test/guests /test/importrules /node/metrics /test/testnode /test/testsummary /test/readme \
	/packaging /runtime/source /runtime/upload /runtime/wasm /sdk/guest/schema /sdk/javascript/tasks /sdk/python /sdk/javascript/client /sdk/wire \
	/api/auth /api/msgpack /api/runs /api/settings /api/tasks /api/webhooks /cluster/backup /internal/keyring
# These packages take longest with the race detector, so they start first.
LONGESTRACED := ./cluster/store ./runtime/host ./cluster ./api

.PHONY: race
race: compiler embedded ## run all tests with the race detector (needs a C compiler)
	@$(call race,$(UNRACED))

.PHONY: race-short
race-short: compiler embedded ## run the short tests of concurrent packages with the race detector, like CI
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
lint: lint-go lint-python lint-js ## run the linters and type checks of all languages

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

# The web UI has its own settings, and make generate writes the last three files.
PRETTIER := api/ui/node_modules/.bin/prettier --config tools/prettier.json --log-level warn \
	'{cmd,examples,packaging,runtime,sdk,test}/**/*.{js,jsx,cjs,mjs,ts,js.txt,ts.txt}' '!**/{api.ts,declared.js,options.d.ts}'

.PHONY: lint-js
lint-js: ## check the format of all JavaScript, and the types of the web UI and the SDK
	@tools/npm-ci.sh api/ui
	@npm run --silent --prefix api/ui check
	@$(PRETTIER) --check
	@api/ui/node_modules/.bin/tsc --noEmit --strict --skipDefaultLibCheck --target es2023 --module preserve sdk/javascript/tasks/types.ts

.PHONY: format
format: bin/tools/python/installed ## format all Go, Python and JavaScript code
	@$(GOFILES) | xargs gofmt -w
	@"$(PYTOOLS)/ruff" check --quiet --select I --fix
	@"$(PYTOOLS)/ruff" format --quiet
	@tools/npm-ci.sh api/ui
	@npm run --silent --prefix api/ui format
	@$(PRETTIER) --write

.PHONY: vuln
vuln: bin/tools/govulncheck ## check for known vulnerabilities in the code that is used
	@for m in $(MODULES); do ./tools/vuln.sh "$<" "$$m"; done

# Developers also use macOS. Compiling everything for two more systems would take minutes, and we have no
# assembly, so this only checks the types. make release compiles and links.
.PHONY: cross
cross: embedded bin/tools/typecheck ## check that the code is valid for other systems
	@for target in darwin/arm64 linux/arm64; do \
		echo "check the types for $$target"; \
		export GOOS=$${target%/*} GOARCH=$${target#*/} GOGC=400; \
		bin/tools/typecheck work; \
	done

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
release-data: embedded ## write the data directory and the backup that all versions after VERSION must open
	go test ./test/chaos -run TestReleases_record -count 1 -args -record $(VERSION)

bin/engine/ready.mk: go.mod queue/schema/jsonschema.patch runtime/engine $(wildcard runtime/engine/*) $(if $(wildcard go.work),,go.work)
	@runtime/engine/prepare.sh

go.work: ;

bin/tools/nfpm: packaging/tools/go.mod packaging/tools/go.sum
	GOWORK=off $(COMPILE) build -C packaging/tools -o ../../$@ tool
	@touch $@

bin/tools/%: tools/go.mod tools/go.sum $(wildcard tools/*/*.go)
	@echo "building the tools of tools/go.mod, once"
	GOWORK=off $(COMPILE) build -C tools -ldflags='-s -w' -o ../bin/tools/ tool
	@touch $@

include test/suites.mk
