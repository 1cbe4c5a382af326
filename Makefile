# Every target is a check, unless one of these three lists has it. The weekly workflow runs all checks
# through .ci/checks, which first installs what each lists after "Needs:" (see .ci/needs). Run by
# itself, a target skips the tests whose tools are missing.
TASKS = help build generate pictures list-checks release-checks judge
PARTS_OF_CI = test lint alerts
ON_DEMAND = suites bench bench-process

# RELEASE_CHECKS must pass before a release. kubernetes needs a host with cgroup v1; see test/README.md.
RELEASE_CHECKS = ci kafka kafka-zookeeper hangs chart image vuln stories kubernetes

# The sizes of the checks. The defaults are meant to end within about an hour on two cores. For a
# deeper run, raise a size and the time limit: make stories STORY_HISTORIES=200 TIMEOUT=4h
TIMEOUT ?= 90m
# hangs: the least number of hanging transactions.
HANGS ?= 200
# kafka-zookeeper: alerts.stalled, for which it mostly waits. 10m is the exporter's default, and 30s is quick.
STALLED ?= 10m
# histories: the number of random histories.
HISTORIES ?= 1000
# soak: the simulated time.
SOAK ?= 24h
# protocol: commands are interrupted before every STRIDE-th request, so 1 tries them all.
STRIDE ?= 7
OUTAGE_SEEDS ?= 100
# stories: the seeded consumers, the seeded histories of each kind, and the seeds for each pair of a
# failure and a second event.
VARIATIONS ?= 100
STORY_HISTORIES ?= 14
PAIRS ?= 1

# KAFKA is the version of the real Kafka for tests (needs Java 25 and Maven).
KAFKA ?= 4.3.1
# ON_KAFKA selects the tests that start a real Kafka. They have "Kafka" in their names.
ON_KAFKA = -run Kafka ./test/conformance/... $(addprefix ./test/,e2e e2e/clients e2e/outcomes e2e/secured lint/docs litmus rights)
# GENERATORS are the packages whose tests write generated files.
GENERATORS = $(shell go list -f '{{.ImportPath}} {{.TestImports}} {{.XTestImports}}' ./... | awk '/ .*testutil\/golden/ {print $$1}')
# MODULES are those that "make lint" checks. "make chart" checks the two that compile Kubernetes.
MODULES = . deploy/image test/conformance/suites test/deploy/chart
# GOFMT belongs to the toolchain that GOTOOLCHAIN selects. The one on the PATH can be of another version.
GOFMT = "$$(go env GOROOT)/bin/gofmt"
STATICCHECK = honnef.co/go/tools/cmd/staticcheck@v0.8.2
ACTIONLINT = github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
GOVULNCHECK = golang.org/x/vuln/cmd/govulncheck@v1.11.0

# analyze runs go vet and staticcheck on a list of modules.
analyze = status=0; for module in $(1); do \
		go -C $$module vet ./... || status=1; \
		go -C $$module run $(STATICCHECK) ./... || status=1; \
	done; exit $$status

TARGETS := $(shell sed -n 's/^\([a-z][a-z0-9-]*\):.*/\1/p' Makefile)
CHECKS = $(filter-out $(TASKS) $(PARTS_OF_CI) $(ON_DEMAND),$(TARGETS))
.PHONY: $(TARGETS)

# Checks run every case of a test, where "make test" runs a sample.
$(CHECKS) alerts: export LSO_FULL = 1

help: ## Show this list.
	@grep -hE '^[a-z0-9-]+:.*## ' $(MAKEFILE_LIST) | sed 's/:.*## /\t/' | expand -t 16

build: ## Build ./lso-exporter.
	go build -trimpath -o lso-exporter ./cmd/lso-exporter

test: ## Run the tests that need only Go, with a sample of each large matrix.
	go test ./...

race: ## Run all their cases with the race detector (47 minutes of CPU).
	go test -race -cpu 1 -timeout $(TIMEOUT) ./...

lint: ## Check formatting, go vet, staticcheck and the GitHub workflows.
	@files=$$($(GOFMT) -l $$(git ls-files '*.go')) && test -z "$$files" || { echo "$$files"; echo "run gofmt -w on these"; exit 1; }
	$(call analyze,$(MODULES))
	go run $(ACTIONLINT)

# The charts come last, because they copy other generated files. A failed test does not skip them.
generate: ## Update every generated file: golden files, rules, dashboards, chart files and reference tables.
	go test -vet=off $(filter-out %/test/deploy,$(GENERATORS)) -update; \
		status=$$?; go test -vet=off ./test/deploy -update && exit $$status

soak: ## Watch a tenth of cluster D for a simulated day, and check that heap and series do not grow (27 minutes of CPU).
	go test -count=1 -timeout $(TIMEOUT) -v -run TestSoak ./test/bench/process -soak $(SOAK)

vuln: ## Check for known vulnerabilities. Needs: vulndb.
	go run $(GOVULNCHECK) ./...

ci: ## Run the checks required before a merge (up to an hour).
	.ci/run

long: ## Run the long tests on the simulator, also with real clients (25 minutes). Needs: java, clients, kerberos.
	LSO_LONG=1 LSO_KAFKA=$(KAFKA) go test -count=1 -p 1 -timeout $(TIMEOUT) -v -skip Kafka $$(go list ./test/... | grep -v /e2e/hangs)

kafka: ## Run the tests that start a real Kafka, with the long ones (an hour). Needs: java, clients, kerberos.
	LSO_LONG=1 LSO_KAFKA=$(KAFKA) go test -count=1 -p 1 -timeout $(TIMEOUT) -v $(ON_KAFKA)

kafka-oldest: ## Repeat them on the oldest tested version (40 minutes). Needs: java, clients, kerberos, librdkafka, prometheus.
	LSO_LONG=1 LSO_KAFKA=3.9.1 go test -count=1 -p 1 -timeout $(TIMEOUT) -v $(ON_KAFKA)
	LSO_KAFKA=3.9.1 go test -count=1 -timeout $(TIMEOUT) -v ./test/e2e/hangs

kafka-newest: ## Repeat them on the newest tested version (an hour). Needs: java, clients, kerberos, librdkafka, prometheus.
	LSO_LONG=1 LSO_KAFKA=4.4.0 go test -count=1 -p 1 -timeout $(TIMEOUT) -v $(ON_KAFKA)
	LSO_KAFKA=4.4.0 go test -count=1 -timeout $(TIMEOUT) -v ./test/e2e/hangs

kafka-zookeeper: ## Follow the printed advice on Kafka 2.8.2 and 3.5.2 with ZooKeeper (11 minutes). Needs: java17.
	go test -count=1 -timeout $(TIMEOUT) -v ./test/e2e/oldbrokers -stalled $(STALLED) $(ARGS)

histories: ## Verify every scrape of random histories (18 minutes of CPU).
	LSO_HISTORIES=$(HISTORIES) go test -count=1 -timeout $(TIMEOUT) -run 'TestHistories$$' ./test/histories

model: ## Check transaction outcomes in every history up to the full bounds, and in long random ones (13 minutes of CPU).
	GOGC=200 go test -count=1 -timeout $(TIMEOUT) -v -run Histor ./recovery/evidence -full

protocol: ## Interrupt repair and restore between their requests, and account for every record (12 minutes of CPU).
	GOGC=400 LSO_LONG=1 go test -count=1 -cpu 1 -timeout $(TIMEOUT) -v -run 'TestRestoreProtocol|TestKilledCommands|TestNoReassuring' ./recovery -stride $(STRIDE) -outage-seeds $(OUTAGE_SEEDS)

hangs: ## Create hanging transactions on a real Kafka and repair them (35 minutes). Needs: java, librdkafka, prometheus.
	LSO_KAFKA=$(KAFKA) go test -count=1 -timeout $(TIMEOUT) -v ./test/e2e/hangs -hangs $(HANGS)

suites: ## Run other clients' own tests, on the simulator and on a real Kafka (half an hour). Needs: java.
	cd test/conformance/suites && LSO_KAFKA=$(KAFKA) go test -count=1 -timeout 120m -v .

frameworks: ## Check the alerts for real Flink, Streams, Connect and Spring applications (40 minutes). Needs: linux, java, librdkafka, prometheus.
	mkdir -p dist
	LSO_FRAMEWORKS=1 LSO_KAFKA=$(KAFKA) go test -count=1 -parallel 4 -timeout $(TIMEOUT) -v -artifacts -outputdir $(CURDIR)/dist -skip TestLive ./test/e2e/frameworks

live: ## Check the pages for real consumers, through restarts and broker faults (55 minutes). Needs: linux, java, librdkafka, prometheus.
	mkdir -p dist
	LSO_FRAMEWORKS=1 LSO_KAFKA=$(KAFKA) go test -count=1 -parallel 4 -timeout $(TIMEOUT) -v -artifacts -outputdir $(CURDIR)/dist -run TestLive ./test/e2e/frameworks

alerts: ## Test the rules, routes and notification templates. Needs: prometheus.
	LSO_PROMETHEUS=1 go test -timeout 20m ./alerting ./test/e2e/alerts ./test/e2e/alertoracle

# The tests that have stories with sidecars. -long-stories repeats those with compact, and with a sample limit.
SIDECAR_STORIES = TestSidecars|TestOmittedSeries|TestPlainRules|TestAGuess|TestOneListener|TestOutageStories|TestASilentBroker

stories: ## Check the notifications of every story, and of seeded consumers, histories and pairs (about 45 minutes of CPU). Needs: prometheus.
	go test -timeout $(TIMEOUT) -run SeededApplications ./judge/condition -seeds $(VARIATIONS)
	LSO_PROMETHEUS=1 go test -timeout $(TIMEOUT) -run TestWhatIsRememberedExpires ./alerting
	LSO_PROMETHEUS=1 go test -timeout $(TIMEOUT) -v ./test/e2e/alertoracle \
		-run 'TestStories|TestVariations|TestRandomBrokerFaults|TestASecondEvent|TestReleasedRules|TestShipped|TestRetentionHistories|$(SIDECAR_STORIES)' \
		-long-stories -variations $(VARIATIONS) -pairs $(PAIRS) \
		-histories $(STORY_HISTORIES) -retention $(STORY_HISTORIES) -outages $(STORY_HISTORIES)

rulers: ## Run the rule scenarios on Prometheus 3 and vmalert (up to 40 minutes, after building promtool). Needs: vmalert.
	GOBIN=$(CURDIR)/dist go install -tags remove_all_sd github.com/prometheus/prometheus/cmd/promtool@v0.316.0
	LSO_LONG=1 LSO_PROMETHEUS=1 LSO_PROMTOOL=$(CURDIR)/dist/promtool go test -count=1 -timeout $(TIMEOUT) -run AlertScenarios ./alerting -vmalert 18

browser: ## Drive the status page in a browser. Needs: chromium.
	modules=$$(mktemp -d) && trap 'rm -rf "$$modules"' EXIT && npm install --silent --prefix "$$modules" playwright-core@1.66.1 && \
		NODE_PATH=$$modules/node_modules LSO_BROWSER=1 go test -count=1 -run Chromium ./web

pictures: ## Draw the pictures in docs/images. Needs: prometheus, chromium.
	test/pictures/run

chart: ## Validate the charts with Helm, Kubernetes and an API server (55 minutes of CPU with the first build). Needs: prometheus.
	$(call analyze,test/deploy/chart/judge test/deploy/chart/apiserver)
	cd test/deploy/chart && LSO_APISERVER=1 go test -count=1 -timeout 90m -v .

image: ## Build the image twice, compare and run it, and publish from a fork to a local registry. Needs: linux, root, helm.
	cd deploy/image && LSO_IMAGE=1 go test -count=1 -timeout 30m -v work
	LSO_IMAGE=1 go test -count=1 -timeout 15m -v ./test/deploy/image

kubernetes: ## Run the Kubernetes guide and an upgrade in real pods (up to 75 minutes). Needs: root, cgroup1, micromamba.
	tools=$$(test/kubernetes/tools) && LSO_KUBERNETES=$$tools LSO_KAFKA=$(KAFKA) go test -count=1 -timeout $(TIMEOUT) -v ./test/kubernetes

bench: ## Run the benchmarks.
	go test -run '^$$' -bench . -benchmem -timeout $(TIMEOUT) ./...

bench-process: ## Measure whole processes. Add peers with ARGS="-kminion PATH". Needs: linux, prometheus.
	go build -o dist/lso-exporter ./cmd/lso-exporter
	go run ./test/bench/process $(ARGS)

list-checks: ## Print the names of the checks.
	@echo $(CHECKS)

release-checks: ## Run the checks that a release needs.
	@.ci/checks $(RELEASE_CHECKS)

judge: ## Run all checks, which takes many hours.
	@.ci/checks $(CHECKS)
