# Everything a person does here. Tools are installed by version into ./bin.

GO      ?= go
BIN     := $(CURDIR)/bin
# All steps compile with the same settings, so that no package is compiled twice.
# GOFLAGS=-trimpath keeps this machine's paths out of the binaries.
export CGO_ENABLED ?= 0
# The tables for debuggers take a fifth of the compiler's time. Stack traces and profiles do not need them.
NO_DWARF := -gcflags=all=-dwarf=false
export GOFLAGS := $(NO_DWARF) $(filter-out $(NO_DWARF),$(shell $(GO) env GOFLAGS))
# The compiler is a quarter faster if it collects its garbage less often.
BUILD = GOGC=400 $(GO) build

# Time for each fuzz target of `make fuzz`.
FUZZTIME ?= 20s
# The packages of `make fuzz`. A search finds them, because listing the tests of a package would compile them.
FUZZED  ?= $(sort $(dir $(shell grep -rl --include='*_test.go' --exclude-dir=bin '^func Fuzz' .)))
# What `make demo`, `make bench` and `make soak` pass on, such as ARGS='-rounds 5'.
ARGS    ?=
# The platforms of `make dist`, such as TARGETS=linux/amd64. Default: Linux and macOS, amd64 and arm64.
TARGETS ?=

BUF_VERSION := 1.76.0
GEN_GO      := google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12
STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2
OTEL_PYTHON := python=3.11 opentelemetry-sdk=1.40.0 opentelemetry-exporter-otlp-proto-http=1.40.0 pydantic=2.14.1 mypy=2.3.0
OUTSIDE     := postgresql=18.6 python=3.14 psycopg=3.3.3 duckdb-cli=1.5.1 jq=1.8.2 kubernetes-helm=4.2 minio-server=2025.01.20.14.49.07
RECIPES     := python=3.13 nodejs=26.10.0 openai-agents=0.10.5 openai=2.29.0 django=6.0.3 fastapi-core=0.136.3 uvicorn=0.54.0 \
               httpx=0.28.1 psycopg=3.2.3

# The program that makes the site. By default micromamba installs it.
export MDBOOK ?= $(BIN)/.mdbook/bin/mdbook
# The generators of the API reference.
SPHINX  := $(BIN)/.sphinx/bin/sphinx-build
TYPEDOC := $(BIN)/.typedoc/node_modules/.bin/typedoc

GENERATORS := $(BIN)/buf $(BIN)/protoc-gen-go
GENERATE   := $(BIN)/buf generate api --template api/buf.gen.yaml

# Modules of their own, so that heavy test dependencies stay out of ours.
NESTED := $(patsubst %/go.mod,%,$(wildcard */*/go.mod))

.DEFAULT_GOAL := help

.PHONY: help
help: ## List what can be made
	@awk -F ':.*## ' '/^[a-z-]+:.*## /{printf "  %-12s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: build
build: ## Build ./bin/edri and ./bin/edri-server, static
	$(BUILD) -o $(BIN)/ ./cmd/edri ./cmd/edri-server

.PHONY: examples
examples: ## Build the manual's examples into ./bin
	$(BUILD) -o $(BIN)/ ./examples/...

.PHONY: site
site: $(MDBOOK) $(SPHINX) $(TYPEDOC) ## Write the manual with search and the API reference to ./bin/site (needs micromamba and npm)
	$(GO) run -C packaging/site . -mdbook $(MDBOOK) -tools $(BIN)
	@echo "open $(BIN)/site/index.html"

.PHONY: mdbook
mdbook: $(MDBOOK) ## Install mdBook, with which make test-all checks the site (needs micromamba)
$(BIN)/.mdbook/bin/mdbook:
	micromamba create --yes --quiet --prefix $(BIN)/.mdbook --override-channels --channel conda-forge mdbook=0.5.2

.PHONY: sphinx typedoc
sphinx: $(SPHINX) ## Install Sphinx, which writes the Python API reference (needs micromamba)
typedoc: $(TYPEDOC) ## Install TypeDoc, which writes the TypeScript API reference (needs npm)
$(SPHINX):
	micromamba create --yes --quiet --no-pyc --prefix $(BIN)/.sphinx --override-channels --channel conda-forge python=3.11 sphinx=9.0.4
$(TYPEDOC):
	mkdir -p $(BIN)/.typedoc && cp .ci/typedoc/package*.json $(BIN)/.typedoc
	cd $(BIN)/.typedoc && npm ci --include=dev --ignore-scripts --no-audit --no-fund

.PHONY: dist
dist: site ## Write archives, Linux packages, images, wheels, npm packages and examples to ./dist (needs git, micromamba and npm)
	cd packaging && $(GO) run . -targets '$(TARGETS)'

.PHONY: dist-check
dist-check: dist ## Install, use, upgrade and remove what make dist writes (needs root on Debian; see CONTRIBUTING.md)
	cd packaging && $(GO) test -count=1 -timeout 2h -v . $(ARGS)

# A file system in memory, if it has 6 GiB free and may hold programs.
MEMORY = $(shell grep -qs ' /dev/shm .*noexec' /proc/mounts || df -Pk /dev/shm 2>/dev/null | awk 'NR == 2 && $$4 > 6291456 { print $$6 }')
CORES  = $(shell getconf _NPROCESSORS_ONLN)
DISK  := $(or $(TMPDIR),/tmp)

# Tests that inject faults sync very often, and are up to four times as fast in memory. The nodes
# of ./integration/tests stay on the disk.
# Property tests draw the same cases in each run. RAPID_SEED=0 draws new ones, as make soak does.
# EDRI_POISON has borrowed memory overwritten, see internal/base/poison.
TESTS := test test-all race race-short compat
SOAK  := soak-nodes soak-faults soak-data soak-seeds
$(TESTS) $(SOAK) race-compile lint: export GOGC ?= 400
$(TESTS): export RAPID_SEED ?= 1
$(TESTS) $(SOAK): export TMPDIR = $(or $(MEMORY),$(DISK))
$(TESTS) $(SOAK): export EDRI_TEST_DISK = $(DISK)
test test-all: export EDRI_POISON ?= 1

# SUITE runs go test, and ends with a summary. CI names the files MISSING and REMAINING: see integration/suite.
# go vet is left to make lint, which runs all of its checks.
suite_with_modules = $(GO) run ./integration/suite -missing '$(MISSING)' -remaining '$(REMAINING)' -modules '$(1)' -- -vet=off
SUITE = $(call suite_with_modules)
# More packages and tests run than there are processors, since tests often wait. The slowest packages start first.
PARALLEL = -p $$(($(CORES) + 1)) -parallel $$(($(CORES) + 2))
PACKAGES := ./integration/tests/sdk ./integration/tests/nodes ./consensus ./integration/meetings ./integration/tests/... \
            ./client ./server ./cmd/edri ./log ./store ./workflows/... ./...
# The packages whose goroutines share memory.
CONCURRENT := ./consensus/... ./client/... ./server ./server/api/... ./server/host ./server/internal/... ./server/machines ./workflows/... ./router/... ./managers/... ./gateway/... ./log ./store \
              ./core ./core/internal/... ./core/timers ./core/wake ./cron ./internal/frames ./internal/format/duplex ./internal/worker/...

.PHONY: test
test: ## Run the short tests of every package (some minutes; needs only Go)
	@$(SUITE) -short $(PARALLEL) -timeout 15m ./event $(PACKAGES)

.PHONY: test-all
test-all: ## Run all tests, also of the SDKs and the nested modules (about 20 minutes on two cores)
	@$(call suite_with_modules,$(NESTED)) $(PARALLEL) -timeout 45m $(PACKAGES)

.PHONY: axe
axe: ## Install axe, with which make test-all checks the console's accessibility (needs npm)
	mkdir -p $(BIN)/.axe && cp .ci/axe/package*.json $(BIN)/.axe
	npm ci --prefix $(BIN)/.axe --ignore-scripts --no-audit --no-fund

.PHONY: senders
senders: ## Install the libraries of GitHub, Stripe and Standard Webhooks, with which make test-all signs webhooks (needs npm)
	mkdir -p $(BIN)/.senders && cp .ci/senders/package*.json $(BIN)/.senders
	cd $(BIN)/.senders && npm ci --ignore-scripts --no-audit --no-fund

.PHONY: openid
openid: ## Install an OpenID provider, with which make test-all checks single sign-on (needs npm)
	mkdir -p $(BIN)/.openid && cp .ci/openid/package*.json $(BIN)/.openid
	cd $(BIN)/.openid && npm ci --ignore-scripts --no-audit --no-fund

.PHONY: runtimes
runtimes: ## Install Bun, Deno, Jest and esbuild, with which make test-all runs the TypeScript SDK (needs npm)
	mkdir -p $(BIN)/.runtimes && cp .ci/runtimes/package*.json $(BIN)/.runtimes
	cd $(BIN)/.runtimes && npm ci --ignore-scripts --no-audit --no-fund && npm rebuild bun deno

.PHONY: otel
otel: ## Install a Python with OpenTelemetry, Pydantic and mypy, with which make test-all checks the SDK's spans and values (needs micromamba)
	rm -rf $(BIN)/.otel
	micromamba create --yes --quiet --no-pyc --prefix $(BIN)/.otel --override-channels --channel conda-forge $(OTEL_PYTHON)

.PHONY: outside
outside: ## Install PostgreSQL, DuckDB, jq, Helm and MinIO, with which make test-all checks read models, exports and the archive (needs micromamba)
	rm -rf $(BIN)/.outside
	micromamba create --yes --quiet --no-pyc --prefix $(BIN)/.outside --override-channels --channel conda-forge $(OUTSIDE)

.PHONY: recipes
recipes: ## Install Django, FastAPI, Next.js and the agent libraries, with which make soak runs the recipes (needs micromamba; 1 GB)
	rm -rf $(BIN)/.recipes
	micromamba create --yes --quiet --no-pyc --prefix $(BIN)/.recipes --override-channels --channel conda-forge $(RECIPES)
	cp .ci/recipes/package*.json $(BIN)/.recipes
	cd $(BIN)/.recipes && PATH="$(BIN)/.recipes/bin:$$PATH" npm ci --ignore-scripts --no-audit --no-fund

# The tests of these packages run whole nodes or engines under synctest, and can crash Go's race detector with
# "ThreadSanitizer: CHECK failed" (golang/go#78156). The crash needs two threads that fire timers at the same
# moment. So these tests run on one processor, where the detector still finds their races.
CRASH_THE_DETECTOR := ./consensus ./consensus/transport ./cron ./server/host ./workflows ./workflows/internal/simulator
# The packages of a list that do not crash the detector.
without_crashes = $(filter-out $(CRASH_THE_DETECTOR),$(shell $(GO) list $(1) | sed -E 's|^github.com/edri-io/edri/?|./|'))
# Without inlining, our packages compile in two thirds of the time.
RACE := -race '-gcflags=github.com/edri-io/edri/...=-dwarf=false -l'
race race-short race-compile: export CGO_ENABLED = 1
race race-short: export GORACE ?= atexit_sleep_ms=0

.PHONY: race
race: ## Run all tests with the race detector (long; needs a C compiler)
	@$(call suite_with_modules,$(NESTED)) $(RACE) -timeout 2h $(call without_crashes,$(PACKAGES))
	@$(SUITE) $(RACE) -timeout 2h -cpu 1 $(CRASH_THE_DETECTOR)

.PHONY: race-short
race-short: ## Run the short tests of the concurrent packages with the race detector (needs a C compiler)
	@$(SUITE) $(RACE) -short -timeout 20m $(call without_crashes,$(CONCURRENT))
	@$(SUITE) $(RACE) -short -timeout 20m -cpu 1 $(CRASH_THE_DETECTOR)

.PHONY: race-compile
race-compile: ## Compile the tests of race-short, as CI does while other tests wait for their nodes
	@$(GO) list $(RACE) -test -export $(CONCURRENT) >/dev/null

.PHONY: lint
lint: $(BIN)/staticcheck $(GENERATORS) ## gofmt, go vet, staticcheck, generated code; ruff, mypy, eslint and tsc on the other languages
	@unformatted=$$(gofmt -l $$(git ls-files '*.go')); \
	  if [ -n "$$unformatted" ]; then echo "not formatted by gofmt:"; echo "$$unformatted"; exit 1; fi
	$(GO) vet ./...
	@set -e; for m in $(NESTED); do echo "cd $$m && $(GO) vet ./..."; (cd $$m && $(GO) vet ./...); done
	$(BIN)/staticcheck ./...
	cd packaging && $(GO) vet . && $(BIN)/staticcheck .
	@set -e; fresh=$$(mktemp -d); trap 'rm -rf "$$fresh"' EXIT; \
	  $(GENERATE) -o "$$fresh"; \
	  for f in $$(cd "$$fresh" && find . -name '*.go'); do \
	    diff -u "$$f" "$$fresh/$$f" || { echo "generated code is out of date: run make generate"; exit 1; }; \
	  done
	.ci/lint/run
	@echo "lint: ok"

# Where the time ends while a worker is busy, go test before 1.27 says "context
# deadline exceeded" and fails (golang/go#75804). With no input found that is none.
.PHONY: fuzz
fuzz: ## Run each fuzz target for FUZZTIME (default 20s), in all packages or in those of FUZZED
	@set -e; log=$$(mktemp); trap 'rm -f "$$log"' EXIT; \
	for p in $(FUZZED); do \
	  for f in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\)(.*/\1/p' $$p/*_test.go); do \
	    echo "fuzz $$p $$f"; \
	    $(GO) test -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 10x $$p >"$$log" 2>&1 || \
	      { grep -qx ' *context deadline exceeded' "$$log" && ! grep -qi 'failing input\|panic' "$$log"; } || \
	      { cat "$$log"; exit 1; }; \
	    grep 'elapsed' "$$log" | tail -n 1; \
	  done; \
	done

.PHONY: compat
compat: ## Open each release's stored data, upgrade the last release's cluster, and type its guides (needs git's history, Python and npm)
	@EDRI_COMPAT=1 $(SUITE) -parallel 4 -timeout 1h -run '^TestCompat' ./integration/tests/compat $(ARGS)

.PHONY: bench
bench: build ## Measure appends and scans on three local nodes beside the disk's own limit
	$(GO) run ./integration/bench -bin $(BIN) $(ARGS)

# The servers and their clients' libraries are those that the module and the lock file there say.
# npm runs no scripts, because a dependency of Restate would report the installation.
.PHONY: peers
peers: ## Install NATS, etcd, DBOS and Restate into ./bin, for make bench (needs npm)
	cd integration/bench/peers && $(GO) build -o $(BIN)/peers . && \
	  $(GO) build -o $(BIN)/nats-server github.com/nats-io/nats-server/v2 && \
	  $(GO) build -o $(BIN)/etcd go.etcd.io/etcd/server/v3
	mkdir -p $(BIN)/.peers && cp integration/bench/peers/typescript/*.* $(BIN)/.peers
	npm ci --prefix $(BIN)/.peers --ignore-scripts --no-audit --no-fund

DEMO := ./cmd/edri ./cmd/edri-server ./examples/orders ./examples/shop ./integration/demo

.PHONY: demo
demo: ## Import, run workflows, take orders, kill, delete all disks, restore and count on three local nodes; then link two sites
	$(BUILD) -o $(BIN)/ $(DEMO)
	$(BIN)/demo -bin $(BIN) -events examples/events.ndjson $(ARGS)

.PHONY: pictures
pictures: ## Take the pictures of docs/operate/console.md from the demo's cluster (needs Chromium)
	$(BUILD) -o $(BIN)/ $(DEMO)
	cd integration/browser && EDRI_PICTURES=$(CURDIR)/docs/console $(GO) test -count=1 -timeout 20m -run TestTakePictures .

.PHONY: pandas
pandas: ## Install pandas, with which make soak checks the manual's example (needs micromamba)
	test -x $(BIN)/.pandas/bin/python || \
	  micromamba create --yes --quiet --no-pyc --prefix $(BIN)/.pandas --override-channels --channel conda-forge python=3.14 'pandas>=2,<4'

.PHONY: spark
spark: ## Install Spark, with which make soak reads an export (needs micromamba; 2 GB)
	test -x $(BIN)/.spark/bin/spark-sql || \
	  micromamba create --yes --quiet --no-pyc --prefix $(BIN)/.spark --override-channels --channel conda-forge pyspark=4.1 openjdk=21

.PHONY: buckets
buckets: ## Install SeaweedFS and Garage, the S3 servers that make soak tries beside MinIO (needs micromamba)
	test -x $(BIN)/.buckets/bin/garage || \
	  micromamba create --yes --quiet --prefix $(BIN)/.buckets --override-channels --channel conda-forge seaweedfs=4.18 garage=2.2.0

# The parts run one after the other, because the campaigns on real nodes expect a machine of their own.
.PHONY: soak $(SOAK)
soak: ## Run race-short, compat, and the long campaigns of each soak- target below (hours)
	$(MAKE) race-short
	$(MAKE) compat ARGS=
	$(MAKE) --jobs=1 --keep-going $(SOAK)

CAMPAIGN = $(GO) test -vet=off -count=1 -timeout 3h

soak-nodes: ## Run the long tests on real nodes, type the last release's other pages, and repeat the faults with a delay in the network
	if command -v micromamba; then $(MAKE) pandas; fi
	EDRI_SOAK=1 $(CAMPAIGN) -p 1 -v ./integration/tests/... $(ARGS)
	EDRI_SOAK=1 $(CAMPAIGN) -p 1 -v -run 'NothingIsLost|UnderFaults' ./integration/tests/nodes -round-trip 10ms

soak-faults: ## Damage files, crash at every step, take programs through sequences of incidents, and run the recipes
	if command -v micromamba; then $(MAKE) recipes; fi
	EDRI_SOAK=1 $(CAMPAIGN) ./integration/meetings ./integration/recipes ./store ./log ./consensus/raftlog ./cron ./decider ./router/connector ./server
	EDRI_SOAK=1 $(CAMPAIGN) -run CrashAtEveryStep ./consensus
	$(CAMPAIGN) -count=20 -run 'ARefusedStart|ACloneStops' ./consensus

soak-data: ## Try three S3 servers, read an export with Spark, and run random SQL statements
	if command -v micromamba; then $(MAKE) spark buckets; fi
	EDRI_SOAK=1 $(CAMPAIGN) -v -run Bucket ./internal/base/objects
	EDRI_SOAK=1 $(CAMPAIGN) -v -run Spark ./cmd/edri/internal/export
	EDRI_SOAK=1 $(CAMPAIGN) -run 'RandomStatements|ExactUnderKills' ./cmd/edri/internal/sqldb ./cmd/edri

soak-seeds: ## Run the simulators and the property tests with thousands of seeds
	EDRI_SOAK=1 $(CAMPAIGN) -v ./workflows/internal/simulator
	$(CAMPAIGN) -run 'Simulat|OutcomesWithout|TheArchiveRestores' ./consensus -sim.seeds 5000
	$(CAMPAIGN) ./store ./log ./core ./core/internal/dedup ./router/internal/leader ./cron ./managers/kv \
	  ./internal/format/run ./workflows ./workflows/internal/machine ./workflows/engine ./workflows/engine/internal/history -rapid.checks 3000

.PHONY: deploy-check
deploy-check: dist ## Run the compose file and the Helm chart on the image of make dist (needs root and micromamba)
	integration/deploy/tools $(BIN)/.deploy
	EDRI_DEPLOY_TOOLS=$(BIN)/.deploy EDRI_DEPLOY_IMAGE=$$(ls $(CURDIR)/dist/edri_*_image_$$($(GO) env GOARCH).tar) \
	  $(GO) test -count=1 -timeout 1h -v ./integration/deploy $(ARGS)

.PHONY: generate
generate: $(GENERATORS) ## Generate code from api/edriv1/*.proto, and the console's copy of docs/incidents
	$(GENERATE)
	$(GO) test ./internal/project -run TestTheNamesOfProceduresAreCurrent -update
	$(GO) run -C packaging/site . -console

# Two packages write the page of the commands, so the tests run one after the other.
.PHONY: reference
reference: ## Write docs/reference from the code: commands, settings, metrics, alarms, warnings, error codes and site keys
	EDRI_REFERENCE=write $(GO) test -p 1 -vet=off -count=1 -run '^TestReferenceOf' ./internal/base/warnings ./integration/reference ./cmd/edri-server ./cmd/edri

.PHONY: packages
packages: ## Write PACKAGES.md from the packages' docs
	$(GO) test ./internal/project -run TestTheListOfPackagesIsCurrent -update

.PHONY: version
version: ## Copy the version from internal/base/release to the manifests, the SDKs and the manual
	$(GO) test ./internal/project -run TestCopiesOfTheVersionAreCurrent -update

# Tools are built again when their version above changes.
# buf takes minutes to compile, so its makers' binary is preferred.
$(BIN)/buf: Makefile
	rm -f $@
ifneq ($(shell command -v npm),)
	npm install --prefix $(BIN)/.buf --ignore-scripts --no-audit --no-fund @bufbuild/buf@$(BUF_VERSION)
	ln -s .buf/node_modules/.bin/buf $@
else
	GOBIN=$(BIN) $(GO) install github.com/bufbuild/buf/cmd/buf@v$(BUF_VERSION)
endif
	@touch $@
$(BIN)/protoc-gen-go: Makefile
	GOBIN=$(BIN) $(GO) install $(GEN_GO)
	@touch $@
$(BIN)/staticcheck: Makefile
	GOBIN=$(BIN) $(GO) install $(STATICCHECK)
	@touch $@
