# `make` lists the most common targets, and `make help-all` lists all of them.
.DEFAULT_GOAL := help
SHELL := /bin/bash
TSX := node --import tsx

# Every target except $(DEPS) is a command, not a file.
.PHONY: $(shell awk -F : '/^[a-z0-9-]+:/ { print $$1 }' $(MAKEFILE_LIST))

# npm writes this file last, so it is older than the lock file whenever the installed packages are out of date.
DEPS := node_modules/.package-lock.json
$(DEPS): package-lock.json
	npm ci --no-audit --no-fund
	@touch $@

COMMON_TARGETS := quickstart|help-all|sandbox-shell|sandbox-down|check|test|test-unit|test-feature
# Help is built from "##@ Section" lines and "target: ## description ## variables" lines.
LIST_TARGETS = awk -F ' \#\# ' '/^\#\#@ / { printf "\n%s:\n", substr($$0, 5) } \
	/^[a-z0-9-]+:/ { sub(/:.*/, "", $$1); printf "  make %-21s %s\n", $$1, $$2; if ($$3) printf "%31s%s\n", "", $$3 }' \
	$(MAKEFILE_LIST)

##@ Getting started

help: ## List the most common targets
	@echo "Porpoise is a Kubernetes operator for highly available MySQL."
	@echo "The sandbox and the integration tests need root on Debian 12, with Node.js, Go and gcc."
	@printf '\nUsage: make <target> [VARIABLE=value ...]\n\nCommon targets:\n'
	@$(LIST_TARGETS) | grep -E '^  make ($(COMMON_TARGETS)) '

quickstart: $(DEPS) ## Demonstrate failover in the sandbox, or in the cluster that KUBECONFIG points to
	@$(TSX) quickstart/main.ts

help-all: ## List all targets and their variables
	@echo "Usage: make <target> [VARIABLE=value ...]"
	@$(LIST_TARGETS)

##@ Build and install

build: $(DEPS) ## Build the module, the installation manifest and the Helm chart into dist/
	npm run --silent build

generate: $(DEPS) ## Regenerate api/generated/, docs/api.md, docs/rbac.md, RBAC rules and monitoring examples
	npm run --silent generate

docs: ## Build the documentation site into dist/docs/, and fail on a broken link (needs Python 3.11 or later)
	@scripts/docs/build.sh

release: $(DEPS) ## Build the manifest, charts, npm package, images, SBOM and checksums into dist/release/ ## IMAGES=no skips the amd64 and arm64 images
	@IMAGES=$(IMAGES) $(TSX) scripts/release.ts

publish: $(DEPS) ## Build a release, and push its Porpoise image and charts (needs skopeo and Helm) ## REGISTRY=host/path
	@$(TSX) scripts/release.ts "$(REGISTRY)"

deploy: $(DEPS) ## Install or upgrade Porpoise in the cluster that KUBECONFIG points to ## PORPOISE_IMAGE=image PORPOISE_NAMESPACES=a,b; YES=1 for a downgrade without a terminal
	npm run --silent deploy -- $(if $(YES),--yes)

doctor: $(DEPS) ## Check that the API server can call Porpoise's webhooks, and diagnose failures
	@npm run --silent doctor

uninstall: $(DEPS) ## Uninstall Porpoise. MySQL clusters and their data are kept ## CLUSTERS=keep is required while clusters exist, and YES=1 without a terminal
	@npm run --silent uninstall -- $(if $(YES),--yes)

clean: ## Delete dist/ and out/. The cache outside the checkout is kept
	rm -rf dist out

##@ Sandbox (a three-node Kubernetes cluster on this machine)

sandbox-up: $(DEPS) ## Start the sandbox. Kubernetes is downloaded if micromamba is installed ## KUBERNETES_FROM=source compiles it instead
	@$(TSX) sandbox/main.ts up

sandbox-extras: $(DEPS) ## Add the proxy and exporter images and a CSI driver
	@$(TSX) quickstart/extras.ts

sandbox-registry: $(DEPS) ## Add an OCI registry at 127.0.0.1:5000, for make publish
	@$(TSX) sandbox/main.ts registry

sandbox-status: $(DEPS) ## Show which checkout owns the sandbox and which processes are running
	@$(TSX) sandbox/main.ts status

sandbox-shell: $(DEPS) ## Open a shell with kubectl and kubectl porpoise for the sandbox
	@$(TSX) sandbox/main.ts shell

sandbox-mysql: $(DEPS) ## Connect the mysql client to a cluster's primary ## C=shop NS=default
	@$(TSX) quickstart/mysql.ts

sandbox-fault: $(DEPS) ## Inject a fault, or list the available faults if F is not set ## F="kill shop-0-0 mysqld"
	@$(TSX) sandbox/main.ts fault $(F) || test -z "$(F)"

sandbox-screenshot: $(DEPS) ## Retake the README's screenshot from a new cluster in the sandbox (needs chromium)
	@$(TSX) test/console/sandboxScreenshot.ts

sandbox-down: $(DEPS) ## Remove the sandbox and everything in it
	@$(TSX) sandbox/main.ts down

##@ Tests (see docs/testing.md)

check: $(DEPS) ## Check types, lint, formatting, spelling and the build
	@$(TSX) test/runner/main.ts check

test: $(DEPS) ## Run what CI runs: checks and the unit, process, fault, end-to-end and simulation tests
	@$(TSX) test/runner/main.ts test

test-unit: $(DEPS) ## Run the fast unit tests, as npm test does. They need no root privileges or cluster
	@$(TSX) test/runner/main.ts unit

test-feature: $(DEPS) ## Run all process and end-to-end tests of one feature, for example FEATURE=backup
	@$(TSX) test/runner/main.ts feature "$(FEATURE)"

test-long: $(DEPS) ## Run every test and variant that CI does not, with one result per file in out/long ## RESUME=1 ONLY=word,word MINUTES= SHARD=1/6
	@PATH="$$PWD/node_modules/.bin:$$PATH" $(TSX) test/runner/long.ts

test-release: $(DEPS) ## Run the tests that a release needs on one commit, and write docs/figures/release.json ## RESUME=1 MINUTES=; after a late fix, REPEAT=word,word or none
	@PATH="$$PWD/node_modules/.bin:$$PATH" $(TSX) test/runner/long.ts release

test-process: $(DEPS) ## Run the short and long tests of real agents and mysqld, without Kubernetes ## MYSQL=8.4 selects another series
	@$(TSX) test/runner/main.ts process

test-series: $(DEPS) ## Run agent, backup and dump tests on another MySQL series (needs micromamba) ## MYSQL=8.0|8.4
	@MYSQL=$(or $(MYSQL),8.0) $(TSX) test/runner/main.ts series

test-series-e2e: $(DEPS) ## Run the short end-to-end tests on another MySQL series (needs micromamba) ## MYSQL=8.4|8.0
	@MYSQL=$(or $(MYSQL),8.4) npx vitest run --project e2e

test-e2e: $(DEPS) ## Run the short and long end-to-end tests in the sandbox
	@$(TSX) test/runner/main.ts e2e

test-changes: $(DEPS) ## Test documented procedures: operations, drains, quorum loss, installation and removal
	@$(TSX) test/runner/main.ts changes

test-drills: $(DEPS) ## Cause incidents in the sandbox, and check the alerts, the runbooks and every row ## ONLY=name,name LANES=3 MINUTES= RESUME=1
	@ONLY=$(ONLY) LANES=$(LANES) MINUTES=$(MINUTES) RESUME=$(RESUME) PATH="$$PWD/node_modules/.bin:$$PATH" vitest run --project drills --reporter=verbose

test-endurance: $(DEPS) ## Run the production example under load and incidents, then check rows, restores and leaks ## MINUTES=130 SEED=1 GIB=2 POINTS=5
	@$(TSX) test/endurance/main.ts

test-installation: $(DEPS) ## Test RBAC, Helm, certificates and operator failures against real API servers
	@$(TSX) test/runner/main.ts installation

test-first-steps: $(DEPS) ## Run the README's commands as printed, in fresh clones of the last commit
	@$(TSX) test/runner/main.ts first-steps

test-upgrade: $(DEPS) ## Upgrade from an earlier release under write load ## FROM=commit
	@FROM=$(FROM) $(TSX) test/bench/upgrade/main.ts

test-console: $(DEPS) ## Test the console in a browser (chromium on the PATH, or PORPOISE_BROWSER) ## PICTURES=1 retakes the screenshots of docs/console.md
	@PICTURES=$(PICTURES) $(TSX) test/runner/main.ts console

test-dashboards: $(DEPS) ## Test monitoring through a failover and retake the dashboard screenshots
	@PICTURES=1 node_modules/.bin/vitest run --project process-long test/process/long/monitoring/exporterAndDashboards.test.ts

test-sim: $(DEPS) ## Run the seeded simulation. The first seed, FROM, defaults to a value from the clock ## SCHEDULES=100000 FROM= MINUTES=
	@$(TSX) test/sim/main.ts --schedules $(or $(SCHEDULES),100000) $(if $(FROM),--from $(FROM)) \
		$(if $(MINUTES),--minutes $(MINUTES))

test-model: $(DEPS) ## Apply generated changes, mistakes, reverts and restores to simulated clusters ## SEQUENCES=2000 SEED=1 ONLY=restores
	@SEQUENCES=$(or $(SEQUENCES),2000) SEED=$(SEED) node_modules/.bin/vitest run --project unit --reporter=dot --bail=5 -t "$(or $(ONLY),.)" test/models/cluster/model.test.ts test/models/cluster/restores/model.test.ts

test-repair-model: $(DEPS) ## Repair every combination of unhealthy simulated members with the printed commands ## ONLY=raft/healthy,diverged SAMPLES=120 SEED=1
	@SAMPLES=$(SAMPLES) SEED=$(SEED) node_modules/.bin/vitest run --project unit --reporter=dot --bail=5 -t "$(or $(ONLY),.)" test/models/cluster/repairs

test-store-model: $(DEPS) ## Check retention, pruning and restores over simulated months against a model ## SEQUENCES=2000 SEED=1
	@SEQUENCES=$(or $(SEQUENCES),2000) SEED=$(SEED) PATH="$$PWD/node_modules/.bin:$$PATH" vitest run --project unit --reporter=dot --bail=5 test/models/backupStore

test-model-sandbox: $(DEPS) ## Apply generated changes, mistakes and reverts to real pods, and verify every row ## STEPS=200 SEED=1 LANES=2; SHRINK=1 shortens a failing sequence
	@STEPS=$(STEPS) SEED=$(SEED) LANES=$(LANES) SHRINK=$(SHRINK) $(TSX) test/models/cluster/sandbox/main.ts

test-mutants: $(DEPS) ## Break one invariant at a time and check that the simulation detects it
	@$(TSX) test/sim/mutants.main.ts

test-fuzz: $(DEPS) ## Fuzz every parser with corrupt files and messages under a memory limit ## MINUTES=1 SEED=1 TARGET= COUNT=
	@MINUTES=$(MINUTES) SEED=$(SEED) TARGET=$(TARGET) COUNT=$(COUNT) PATH="$$PWD/node_modules/.bin:$$PATH" $(TSX) test/fuzz/main.ts

test-faults: $(DEPS) ## Inject faults under client load and verify the data after each ## N=20 SEED= MEMBERS=1,2+witness,3,5 FAULT= LOAD= LIMITS=tightest
	@N=$(N) SEED=$(SEED) MEMBERS=$(MEMBERS) FAULT=$(FAULT) LOAD=$(LOAD) $(TSX) test/faults/members/main.ts

test-backup-faults: $(DEPS) ## Inject faults during backups, restores and archiving, and verify every row ## N=200 SEED= FROM= FAULT= STORE=volume|s3 LANES=2 FULL_EVERY=3
	@N=$(N) SEED=$(SEED) FROM=$(FROM) FAULT=$(FAULT) STORE=$(STORE) LANES=$(LANES) $(TSX) test/faults/backup/main.ts

test-round-trip: $(DEPS) ## Send generated schemas through every path that copies rows, and compare the results ## CASES=20 SEED=1 MYSQL=9.7 ONLY=path,path GROUP=10 (cases per set of server options)
	@$(TSX) test/roundTrip/main.ts

test-accounts: $(DEPS) ## Apply generated histories of accounts, and try logins and statements on every member ## HISTORIES=25 SEED=1 MYSQL=9.7 LANES=2 WITHOUT=restore,lag WITHDRAWAL_SECONDS=5
	@$(TSX) test/accountHistories/main.ts

test-proxy-faults: $(DEPS) ## Inject member and proxy faults, with eight client drivers per proxy ## N=50 PROXY=haproxy,router (or proxysql) SEED= FROM= FAULT= TOPOLOGY=
	@N=$(N) SEED=$(SEED) FROM=$(FROM) FAULT=$(FAULT) PROXY=$(PROXY) TOPOLOGY=$(TOPOLOGY) $(TSX) test/faults/proxy/main.ts

test-sweep: $(DEPS) ## Check that no MySQL option that admission accepts can stop a cluster ## N=groups SEED= ONLY=option,option SWEEP_MODE=online MINUTES=4 RESUME=1
	@SEED=$(SEED) N=$(N) ONLY=$(ONLY) SWEEP_MODE=$(SWEEP_MODE) GROUP=$(GROUP) MINUTES=$(MINUTES) RESUME=$(RESUME) $(TSX) test/faults/options/main.ts

test-statements: $(DEPS) ## Test how one client's large commits and long locks affect other clients ## MB=300 (commit size) MBIT=100 (link speed) HOLD_S=15 (lock time) ONLY=name,name
	@$(TSX) test/faults/statements/main.ts

test-arm64: $(DEPS) ## Start, write to and stop an arm64 instance under QEMU (needs qemu-user-static)
	@$(TSX) test/arm64/main.ts

##@ Benchmarks (see docs/benchmarks.md)

bench-failover-quick: $(DEPS) ## Kill the primary repeatedly under 8 writers and measure the downtime ## N=20 SEED= FAULT=pod-deleted|node-lost|node-drained (default: SIGKILL to mysqld)
	@N=$(N) SEED=$(SEED) FAULT=$(FAULT) $(TSX) test/bench/quickFailover.ts

bench-session-limits: $(DEPS) ## Measure the cost of session limits with many busy connections (no sandbox) ## N=1000 ROUNDS=6 MS=10000
	@$(TSX) test/bench/sessionLimits.ts

bench-many-users: $(DEPS) ## Measure the time until many MySQLUsers are Ready, and their idle cost ## N=500 MINUTES=2
	@N=$(N) MINUTES=$(MINUTES) $(TSX) test/bench/manyUsers.ts

##@ Benchmarks that update docs/figures

bench-failover: $(DEPS) ## Measure the downtime of each fault, compared with Group Replication ## N=100 PEER_N= ROWS=name,name|lagging|slow-proxy PEERS= MINUTES= RESUME=1 KEEP=1; FORMS=none skips topologies and proxies
ifeq ($(findstring slow-proxy,$(ROWS)),)
	@$(TSX) test/bench/trials/main.ts
	@test "$(FORMS)" = none -o "$(KEEP)" = 1 || $(TSX) test/bench/topologies.ts failover
	@test -n "$(ROWS)" -o "$(KEEP)" = 1 -o "$(INSTALL)" = 0 || N=5 $(TSX) test/bench/trials/slowProxy.ts
else
	@$(TSX) test/bench/trials/slowProxy.ts
endif

bench-durability: $(DEPS) ## Compare throughput, lag and downtime with the two durability settings of 0.6.0 (no sandbox) ## ROUNDS=3 MS=3000 N=7 ONLY=slow,host,downtime
	@$(TSX) test/bench/durability/main.ts

bench-cost: $(DEPS) ## Compare throughput, commit latency and idle load with plain MySQL and Group Replication ## FORMS=none skips topologies and proxies
	@$(TSX) test/bench/cost/main.ts
	@test "$(FORMS)" = none || $(TSX) test/bench/topologies.ts cost

bench-topologies: $(DEPS) ## Run only the topology and proxy parts of bench-failover and bench-cost ## FORM_N=5 FORM_REPEAT=1 FORM_ROWS= VARIANTS= PROXYSQL= ROUNDS=5 MS=4000
	@$(TSX) test/bench/topologies.ts

bench-controller: $(DEPS) ## Measure one controller with many clusters and simulated pods (no sandbox) ## SIZES=10,100,1000 MINUTES=1 (idle time per size) SETTLE_MINUTES=4 ONLY=idle BASELINE=9a3ef729a|none
	@$(TSX) test/bench/controller/main.ts

bench-backup: $(DEPS) ## Measure backup, restore and archiving speed, and the effect on clients (no sandbox) ## GIB=1,3,10 SCALE=data|tables ONLY=replay|check; with SCALE, BASELINE=commit ROUNDS=2
	@$(TSX) test/bench/backup/main.ts

bench-recovery: $(DEPS) ## Measure table recoveries, backups and restores, compared with a release; needs 62 GiB of disk ## GIB=10,10 SMALL_GIB=1 LOCAL_GIB=2 ROWS=table,empty,backup,verify,stages,killed (or all, restore, in-place, rebuild, stock, throttled, memory) BUILDS=current|baseline|both BASELINE=9a3ef729a RESUME=1
	@$(TSX) test/bench/recovery/main.ts
