# What one can do here. `make` alone lists what one needs, `make help-all` everything.
.DEFAULT_GOAL := help
.PHONY: help help-all quickstart test long sandbox sandbox-extras sandbox-down shell fault mysql status build release deploy doctor uninstall generate check \
        unit process series console-test sim test-mutants faults backup-faults proxy-faults e2e test-first-steps installation changes failover bench-failover bench-cost bench-topologies \
        bench-controller bench-backup bench-logs bench-exporter bench-day dashboards upgrade quiet soak ready-time many-users clean statements sweep applications applications-move fuzz arm64
SHELL := /bin/bash
TSX := node --import tsx

# npm writes this file last: it is older than the lock file when the packages are not those of the lock file.
DEPS := node_modules/.package-lock.json
$(DEPS): package-lock.json
	npm ci --no-audit --no-fund
	@touch $@

# Those that `make` alone lists.
FIRST := quickstart|shell|sandbox-down|check|unit|test
LIST = awk -F ':.*\#\# ' '/^[a-z0-9-]+:.*\#\# /{printf "  make %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

help: ## the six commands that one needs first
	@echo "Porpoise: MySQL on Kubernetes (as root, on Debian 12 with Node.js, Go and gcc):"
	@$(LIST) | grep -E '^  make ($(FIRST)) '
	@echo "  make help-all         all commands"

help-all: ## this list
	@$(LIST)

quickstart: $(DEPS) ## see MySQL fail over, in a Kubernetes on this machine or in the one that KUBECONFIG names
	@$(TSX) quickstart/main.ts

test: $(DEPS) ## what CI runs: check, unit, real mysqlds, real faults, end to end, the simulation; the last line counts
	@$(TSX) scripts/test.ts test

long: $(DEPS) ## the long test suites, which CI does not run; docs/testing.md says which one proves your change
	@$(TSX) scripts/test.ts long

sandbox: $(DEPS) ## a real three-node Kubernetes on this machine (downloaded if micromamba is installed; KUBERNETES_FROM=source compiles it)
	@$(TSX) sandbox/main.ts up

sandbox-extras: $(DEPS) ## add the proxy and exporter images and a CSI driver to the sandbox
	@$(TSX) quickstart/extras.ts

sandbox-down: $(DEPS) ## remove the sandbox, and all that runs in it, without a trace
	@$(TSX) sandbox/main.ts down

status: $(DEPS) ## who holds the sandbox, what runs
	@$(TSX) sandbox/main.ts status

shell: $(DEPS) ## a shell with kubectl and kubectl porpoise for the sandbox
	@$(TSX) sandbox/main.ts shell

fault: $(DEPS) ## a fault by hand: make fault F="kill shop-0-0 mysqld"; without F it lists them
	@$(TSX) sandbox/main.ts fault $(F) || test -z "$(F)"

mysql: $(DEPS) ## a mysql client at the primary of cluster shop (C=name, NS=namespace for another)
	@$(TSX) quickstart/mysql.ts

build: $(DEPS) ## dist/: the module, the manifest to install, the same as a Helm chart
	npm run --silent build

release: $(DEPS) ## dist/release/: manifest, chart, npm package, images for amd64 and arm64, list of contents, checksums (IMAGES=no: without images)
	@IMAGES=$(IMAGES) $(TSX) scripts/release.ts

deploy: $(DEPS) ## install or update Porpoise in the cluster of KUBECONFIG (PORPOISE_IMAGE=your registry's, PORPOISE_NAMESPACES=a,b)
	npm run --silent deploy

doctor: $(DEPS) ## whether a MySQLCluster passes the webhooks of KUBECONFIG's cluster, and what is in the way
	@npm run --silent doctor

uninstall: $(DEPS) ## take Porpoise away, no cluster and no data; says what stays (CLUSTERS=keep while there are clusters)
	@npm run --silent uninstall

generate: $(DEPS) ## make api/generated/ and docs/api.md from crds/, docs/rbac.md and the rules in package.json from the code
	npm run --silent generate

check: $(DEPS) ## types, lint, format, spelling, generated files, build outputs
	@$(TSX) scripts/test.ts check

unit: $(DEPS) ## unit and property tests, golden files, admission tables, the simulation: no cluster needed
	@$(TSX) scripts/test.ts unit

sim: $(DEPS) ## the simulation alone, in two processes: SCHEDULES=100000 seeded schedules, FROM=1 or by the clock; LEDGER=1 adds up, MINUTES=m stops
	@$(TSX) test/sim/main.ts --schedules $(or $(SCHEDULES),100000) $(if $(FROM),--from $(FROM)) \
		$(if $(MINUTES),--minutes $(MINUTES)) $(if $(LEDGER),--ledger)

fuzz: $(DEPS) ## spoilt files and messages for every parser of ours, with little memory: MINUTES=1, SEED=1, TARGET=one of them
	@MINUTES=$(MINUTES) SEED=$(SEED) TARGET=$(TARGET) COUNT=$(COUNT) PATH="$$PWD/node_modules/.bin:$$PATH" $(TSX) test/fuzz/main.ts

test-mutants: $(DEPS) ## break the core on purpose, one promise at a time: the simulation must see each; the last line counts
	@$(TSX) test/sim/mutants.main.ts

process: $(DEPS) ## real agents and mysqlds on this machine, without Kubernetes: CI's stories and the long ones
	@$(TSX) scripts/test.ts process

series: $(DEPS) ## real agents, backups and dumps on MYSQL=8.0 (or 8.4), from conda-forge by micromamba; lists the files that it runs
	@MYSQL=$(or $(MYSQL),8.0) $(TSX) scripts/test.ts series

console-test: $(DEPS) ## the console in a real browser (chromium on PATH, or PORPOISE_BROWSER); PICTURES=1 takes those of docs/console.md anew
	@PICTURES=$(PICTURES) $(TSX) scripts/test.ts console

faults: $(DEPS) ## N=20 real faults under clients (SEED=, MEMBERS=1|2+witness|3|5 or a list, FAULT=), a verdict after each; LEDGER=1 publishes
	@N=$(N) SEED=$(SEED) MEMBERS=$(MEMBERS) FAULT=$(FAULT) LOAD=$(LOAD) $(TSX) test/faults/main.ts

backup-faults: $(DEPS) ## N=200 real faults in the midst of backups, restores and archiving (SEED=, FROM=, FAULT=, STORE=volume|s3, LANES=2); every row is counted
	@N=$(N) SEED=$(SEED) FROM=$(FROM) FAULT=$(FAULT) STORE=$(STORE) LANES=$(LANES) $(TSX) test/backupFaults/main.ts

proxy-faults: $(DEPS) ## N=50 real faults of members and of PROXY=haproxy,router (or proxysql) under eight drivers each (SEED=, FROM=, FAULT=, TOPOLOGY=)
	@N=$(N) SEED=$(SEED) FROM=$(FROM) FAULT=$(FAULT) PROXY=$(PROXY) TOPOLOGY=$(TOPOLOGY) $(TSX) test/proxyFaults/main.ts

sweep: $(DEPS) ## whether any option that admission takes stops a cluster: SEED=, N= groups, ONLY=option,option, WAY=online; MINUTES=4, then RESUME=1
	@SEED=$(SEED) N=$(N) ONLY=$(ONLY) WAY=$(WAY) GROUP=$(GROUP) MINUTES=$(MINUTES) RESUME=$(RESUME) $(TSX) test/sweep/main.ts

statements: $(DEPS) ## what one person's statement does to everybody: MB=300 in a commit, MBIT=100 links, HOLD_S=15 locks, ONLY=name,name
	@$(TSX) test/faults/statements/main.ts

e2e: $(DEPS) ## end to end on the sandbox: CI's stories and the long ones
	@$(TSX) scripts/test.ts e2e

test-first-steps: $(DEPS) ## the commands of the README, as printed, in fresh clones of the last commit
	@$(TSX) scripts/test.ts first-steps

installation: $(DEPS) ## controller and admission as installed, beside real API servers: rights, Helm, certificates, chaos
	@$(TSX) scripts/test.ts installation

changes: $(DEPS) ## end to end by the documentation: operations, drains, lost majorities, installation and removal
	@$(TSX) scripts/test.ts changes

failover: $(DEPS) ## N=20 times SIGKILL to the primary's mysqld (FAULT=pod-deleted, node-lost, node-drained) under 8 writers
	@N=$(N) SEED=$(SEED) FAULT=$(FAULT) $(TSX) bench/failover.ts

bench-failover: $(DEPS) ## docs/figures: N=100 of each fault, beside Group Replication (PEER_N, ROWS, PEERS, MINUTES, RESUME=1, KEEP=1); then each topology and proxy (FORMS=none)
	@$(TSX) bench/trials/main.ts
	@test "$(FORMS)" = none -o "$(KEEP)" = 1 || $(TSX) bench/topologies.ts failover

bench-cost: $(DEPS) ## docs/figures: throughput and commit latency beside plain mysqlds and Group Replication; idle load; then each topology and proxy (FORMS=none)
	@$(TSX) bench/cost/main.ts
	@test "$(FORMS)" = none || $(TSX) bench/topologies.ts cost

bench-topologies: $(DEPS) ## docs/figures: the rows of each topology and proxy alone, of both (FORM_N=5, FORM_ROWS, ROUNDS=5, MS=4000)
	@$(TSX) bench/topologies.ts

bench-controller: $(DEPS) ## docs/figures: one controller with SIZES=10,100,1000 clusters, pods faked (MINUTES=1 of rest each); no sandbox
	@$(TSX) bench/controller/main.ts

bench-backup: $(DEPS) ## docs/figures: backups and restores of GIB=1,3,10 beside cp, their cost for clients, the archive; no sandbox
	@$(TSX) bench/backup/main.ts

bench-logs: $(DEPS) ## docs/figures: statements a second with each of MySQL's logs (ROUNDS=20, MS=2000), and the agent's look at 10,000 digests; no sandbox
	@ROUNDS=$(ROUNDS) MS=$(MS) $(TSX) bench/logs.ts

bench-exporter: $(DEPS) ## docs/figures: what a look of Prometheus costs a primary with TABLES=10000 and USERS=500 (LOOKS=20, ROUNDS=4, MS=15000); no sandbox
	@TABLES=$(TABLES) USERS=$(USERS) LOOKS=$(LOOKS) ROUNDS=$(ROUNDS) MS=$(MS) $(TSX) bench/exporter.ts

bench-day: $(DEPS) ## docs/figures: a day's logs and series of a cluster of three, and the CPU of watching it (WRITES=50, ROUNDS=4, MS=30000); no sandbox
	@WRITES=$(WRITES) ROUNDS=$(ROUNDS) MS=$(MS) $(TSX) bench/day.ts

dashboards: $(DEPS) ## docs/figures: the pictures of the dashboards, of a cluster that works and fails over; no sandbox
	@PICTURES=1 node_modules/.bin/vitest run --project process-long test/process/long/monitoring.test.ts

upgrade: $(DEPS) ## FROM=commit: that release, then this one over it, with a cluster that is written to: it may notice nothing
	@FROM=$(FROM) $(TSX) bench/upgrade.ts

quiet: $(DEPS) ## MINUTES=30 in which nothing happens: false failovers, CPU and memory of an idle cluster
	@MINUTES=$(MINUTES) $(TSX) bench/quiet.ts

soak: $(DEPS) ## MINUTES=120 of writes on a machine at CPU=90 percent: false failovers, and every row on every instance
	@$(TSX) bench/soak/main.ts

applications: $(DEPS) ## what people at MediaWiki and Graphite read while their primary fails over (APPLICATION=, SETTINGS=, FAULT=); SANDBOX=1: by the real Service
	@$(TSX) bench/applications/main.ts

applications-move: $(DEPS) ## MediaWiki is moved in from a MySQL 8.0 while people edit pages; no sandbox
	@$(TSX) bench/applications/moveIn.ts

ready-time: $(DEPS) ## N=3 times from kubectl apply to Ready
	@N=$(N) $(TSX) bench/ready.ts

arm64: $(DEPS) ## supervisor, agent and mysqld for arm64 start, take a write and stop, by qemu (apt-get install qemu-user-static): minutes
	@$(TSX) test/arm64/main.ts

many-users: $(DEPS) ## N=500 MySQLUsers in one file: until all are Ready, and what they cost at rest (MINUTES=2)
	@N=$(N) MINUTES=$(MINUTES) $(TSX) bench/manyUsers.ts

clean: ## what builds and measurements made (the cache outside the checkout stays)
	rm -rf dist out
