# The long suites and the benchmarks. The Makefile includes this file, and README.md says when to run which.

FUZZTIME   ?= 10m
CHAOSTIME  ?= 10m
ATTEMPTS   ?= 1000000
SEED       ?=
SEEDS      ?= 100
SIMFLAGS   ?=
BENCHTIME  ?= 1s
BENCHCOUNT ?= 5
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

##@ Faults

# The long forms of the end-to-end tests need a machine of their own. They print their figures.
LONG = WINDROW_LONG=1 go test -count 1 -v -timeout 3h

.PHONY: long
long: embedded ## run the long forms of all end-to-end tests (hours)
	@$(LONG) -p 1 -skip TestMutants ./test/e2e/...

.PHONY: kills
kills: embedded ## run the long forms of the tests that kill and stop processes
	@$(LONG) -run 'Kill|TestDeadWorker|TestStoppedWorker|TestReplacedDisk' ./test/e2e

.PHONY: large-file
large-file: embedded ## send a file of 200 MiB through a cluster, and check the memory of its nodes
	@$(LONG) -run TestCallFiles_areStreamed ./test/e2e

.PHONY: partitions
partitions: embedded ## run the long forms of the tests that cut the network (needs root)
	@$(LONG) -run TestPartitioned ./test/e2e

.PHONY: bad-networks
bad-networks: embedded ## count the starts of tasks while links, servers and workers fail; ONLY selects events (needs root, pip and PostgreSQL)
	@$(LONG) -run 'TestRunningTasksSurvive/$(ONLY)' ./test/network

.PHONY: backlog
backlog: embedded ## fill a server that has 2 GiB with tasks, until it refuses them (needs root)
	@$(LONG) -run TestBacklog ./test/e2e

.PHONY: power-cuts
power-cuts: embedded ## run the long forms of the tests that cut the power of a disk (needs root)
	@$(LONG) -p 1 -run TestPowerLoss ./test/e2e ./cluster/store

.PHONY: mutants
mutants: embedded ## break each promise on purpose, and check that its test notices; MUTANT selects some
	@$(LONG) -run '^TestMutants$$/$(MUTANT)' ./test/e2e

.PHONY: fuzz
fuzz: ## run every fuzz target for FUZZTIME (10m)
	@for m in $(MODULES); do ./tools/fuzz.sh "$$m" $(FUZZTIME); done

.PHONY: simulate
simulate: ## simulate a cluster with faults in virtual time, for SEEDS (100) seeds from SEED (1) on
	@go test ./test/simulation -count 1 -v -timeout 24h -args -seed $(or $(SEED),1) -seeds $(SEEDS) $(SIMFLAGS) | grep -v '^=== '

.PHONY: chaos
chaos: embedded ## send random requests and cause faults on a real cluster for CHAOSTIME (10m)
	@WINDROW_CHAOS_SEED=$(SEED) WINDROW_CHAOS_TIME=$(CHAOSTIME) go test ./test/chaos -run TestChaos -count 1 -v -timeout 3h

.PHONY: functions
functions: embedded ## kill processes KILLS (200) times under 1,000 durable functions, and as often during TRANSFERS (10000) with Django
	@WINDROW_TEST_FUNCTIONS=1000 WINDROW_TEST_OWN_IMAGES=3 WINDROW_TEST_KILLS=$(or $(KILLS),200) WINDROW_TEST_TRANSFERS=$(or $(TRANSFERS),10000) \
		go test ./test/chaos -run TestFunctions_$(ONLY) -count 1 -v -timeout 3h

.PHONY: function-model
function-model: embedded ## compare PROGRAMS (1000) random durable functions with ordinary Python while sandboxes are killed; SEED repeats the programs
	@WINDROW_TEST_PROGRAMS=$(or $(PROGRAMS),1000) WINDROW_CHAOS_SEED=$(SEED) go test ./test/chaos -run TestModel_ -count 1 -v -timeout 1h

.PHONY: isolation
isolation: embedded ## run ATTEMPTS (1000000) tasks in each language that leave marks for the next one
	@go test ./runtime/host -run TestMarks -count 1 -v -timeout 24h -args -attempts $(ATTEMPTS)

.PHONY: rolling-restart
rolling-restart: embedded ## restart three servers and two workers three times each, under tasks that use connections
	@$(LONG) -run TestRollingRestart ./test/e2e/python

.PHONY: upgrade
upgrade: embedded ## test a mixed cluster, and a rolling upgrade from the last release under load
	@$(LONG) -run 'TestUpgrade$$' ./test/chaos

##@ The engine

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
engine-allocation: embedded ## check the register allocation of our runtimes and wheels, for amd64 and arm64
	@$(ENGINETEST) -run TestAllocation -args -allocation $(ENGINESEED)

.PHONY: engine-wazero
engine-wazero: ## run wazero's own tests with our patches, and the long tests of guard pages
	@runtime/engine/prepare.sh -testdata
	@cd bin/engine/wazero && GOWORK=off go test -vet=off -timeout 1h . ./experimental/... ./internal/engine/... ./internal/wasm/... ./internal/integration_test/...
	@go test ./runtime/sandbox -run 'TestGuard|FuzzEngine' -count 1 -timeout 1h -args -thorough

.PHONY: wasi-tests
wasi-tests: ## compare system calls and published WASI programs with wasmtime (needs pip); RECORD=1 records its answers
	@python3 -m pip install --quiet --upgrade --no-deps --no-compile --target bin/wasi/python --requirement test/wasi/testdata/requirements.txt
	@npm install --silent --ignore-scripts --no-save --force --prefix bin/wasi @esbuild/wasi-preview1@0.27.2
	@go test ./test/wasi -count 1 -v -timeout 1h -args -packages "$(CURDIR)/bin/wasi" $(if $(RECORD),-record)

##@ Other people's code

.PHONY: python-packages
python-packages: embedded ## install common Python packages with compiled code, and use each in a task (needs pip)
	@$(LONG) -run TestPackages ./test/e2e/python

.PHONY: python-unpinned
python-unpinned: embedded ## push the newest versions of common packages, and compare their values with native Python (needs Python 3.14)
	@$(LONG) -run TestUnpinned ./test/e2e/python

.PHONY: python-versions
python-versions: embedded ## load a project with each supported version of Celery and Django, and run its tasks (needs pip)
	@$(LONG) -run TestVersions ./test/e2e/python

.PHONY: drivers
drivers: embedded ## test the usual Go drivers in tasks, against real databases
	@WINDROW_TEST_DRIVERS=1 go test ./test/e2e/... -run TestDrivers -count 1 -v -timeout 30m

.PHONY: nodejs-suite
nodejs-suite: embedded client ## compare jobs that use npm packages with Node.js 20 (needs PostgreSQL, MariaDB and Redis)
	@tools/npm-ci.sh test/nodejs/testdata
	@go test ./test/nodejs -count 1 -v -timeout 30m -args -jobs

.PHONY: driver-suites
driver-suites: embedded ## run the test suites of Python's drivers directly and through a connection, and compare; SUITES, PARTS and CASES select some
	@$(RUNSUITES) -run 'TestDriverSuites/^($(or $(SUITES),.*))$$'

.PHONY: package-suites
package-suites: embedded ## run the test suites of Python and its common packages in a sandbox; SUITES, PARTS and CASES select some
	@$(RUNSUITES) -run 'TestPackageSuites/^($(or $(SUITES),.*))$$'

.PHONY: signin-test
signin-test: ## sign in with a real Keycloak (needs Java and Maven, and downloads 200 MB once)
	@mkdir -p bin/keycloak
	@[ -d bin/keycloak/keycloak-$(KEYCLOAK) ] || (cd bin/keycloak && mvn -q dependency:unpack -Dartifact=org.keycloak:keycloak-quarkus-dist:$(KEYCLOAK):zip -DoutputDirectory=$(CURDIR)/bin/keycloak)
	@WINDROW_TEST_KEYCLOAK=$(CURDIR)/bin/keycloak/keycloak-$(KEYCLOAK) go test ./test/e2e -run TestKeycloak -count 1 -v -timeout 20m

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

.PHONY: airflow-examples
airflow-examples: embedded ## run Airflow's own example DAGs (needs pip)
	@tmp=$$(mktemp -d); trap 'rm -rf "$$tmp"' EXIT; \
	pip download --quiet --no-deps --dest "$$tmp" apache-airflow-core==$(AIRFLOW); \
	python3 -m zipfile -e "$$tmp"/*.whl "$$tmp"; \
	AIRFLOW_EXAMPLES="$$tmp/airflow/example_dags" go test ./test/e2e/python -run TestAirflowExamples -v -count 1 -timeout 60m

.PHONY: airflow-differences
airflow-differences: embedded ## compare small DAGs with the recorded answers of Airflow, and run its providers (CASES=REGEXP)
	AIRFLOW_CASES='$(CASES)' go test ./test/e2e/python -run 'TestAirflow(Differences|Providers)' -count 1 -timeout 60m

.PHONY: airflow-record
airflow-record: ## record these answers again, with Airflow 2.11 and 3.3 (needs pip and PostgreSQL)
	@tmp=$$(mktemp -d); trap 'rm -rf "$$tmp"' EXIT; data=test/e2e/python/testdata/airflow; \
	for version in 2.11 3.3; do \
		python3 -m venv "$$tmp/$$version"; \
		of_image=; [ $$version != 2.11 ] || of_image='pandas==2.1.4 numpy<2'; \
		"$$tmp/$$version/bin/pip" install --quiet "apache-airflow==$$version.*" $$of_image pyarrow -r $$data/dags/requirements.txt -c cmd/windrow/project/airflow/providers.txt; \
		AIRFLOW_HOME="$$tmp/$$version" "$$tmp/$$version/bin/python" $$data/signatures.py $$data/signatures-$$version.json; \
	done; \
	"$$tmp/3.3/bin/python" $$data/names.py "$$tmp/2.11" "$$tmp/3.3" >sdk/python/windrow/airflow/_generated.py; \
	AIRFLOW_CASES='$(CASES)' AIRFLOW_ENVIRONMENTS="$$tmp" go test ./test/e2e/python -run TestAirflowRecord -count 1 -timeout 60m

##@ Packages

.PHONY: newcomer
newcomer: ## run the first steps of the README in a fresh clone and time them
	@tools/newcomer.sh

.PHONY: release-verify
release-verify: embedded ## build TARGETS twice, and compare the results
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

##@ Benchmarks

.PHONY: bench
bench: bench-celery build ## compare real work with Celery, then run all other benchmarks
	@./tools/bench.sh $(BENCHTIME) $(BENCHCOUNT)

.PHONY: bench-celery
bench-celery: programs ## run the same applications on Windrow and on Celery, in turns (needs PYTHON, Redis and PostgreSQL); ROUNDS and ONLY select
	@[ -x bin/tools/bench/bin/pip ] || $(PYTHON) -m venv bin/tools/bench
	@bin/tools/bench/bin/pip install --quiet --requirement test/bench/celery/requirements.txt
	@go test ./test/bench/celery -count 1 -v -timeout 1h -args -bin "$(CURDIR)/bin/windrowd" -python "$(CURDIR)/bin/tools/bench/bin/python3" -rounds $(or $(ROUNDS),3) -only '$(ONLY)'

.PHONY: bench-peers
bench-peers: EXAMPLES := hello
bench-peers: build ## compare with River, Restate, Temporal, Airflow and wasmtime, and draw bin/peers.svg (needs root, PostgreSQL, pip and micromamba)
	@test/bench/peers/run.sh -rounds $(or $(ROUNDS),3) -only '$(ONLY)'

.PHONY: bench-functions
bench-functions: embedded ## measure the steps of a function, and ASLEEP (100000) durable functions
	@go test ./test/chaos -run '^$$' -bench Functions_steps -benchtime 1x
	@go test ./test/chaos -run '^$$' -bench Functions_asleep -benchtime $(or $(ASLEEP),100000)x -timeout 1h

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
