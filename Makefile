# "go test ./..." needs only Go. Tests that need more have their own targets, and
# report "not run" if a requirement is missing.

# KAFKA is the version of the real Kafka for tests (needs Java 17 and Maven).
KAFKA ?= 4.3.1
# HANGS is the least number of hanging transactions that "make hangs" creates.
HANGS ?= 200
STATICCHECK = honnef.co/go/tools/cmd/staticcheck@v0.8.2
ACTIONLINT = github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
GOVULNCHECK = golang.org/x/vuln/cmd/govulncheck@v1.9.0

.PHONY: help build test race lint workflows generate kafka model protocol hangs parity suites frameworks live alerts oracle stories rulers browser pictures chart image kubernetes bench bench-process vuln ci judge

help: ## Show this list.
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed 's/:.*## /\t/' | expand -t 15

build: ## Build ./lso-exporter.
	go build -trimpath -o lso-exporter ./cmd/lso-exporter

test: ## Run the tests that need only Go.
	go test ./...

race: ## Run them with the race detector.
	go test -race -cpu 1 ./...

lint: ## Check formatting, go vet and staticcheck.
	@test -z "$$(gofmt -l $$(git ls-files '*.go'))" || { gofmt -l $$(git ls-files '*.go'); echo "run gofmt -w on these"; exit 1; }
	go vet ./...
	go run $(STATICCHECK) ./...

workflows: ## Check the GitHub workflows with actionlint.
	go run $(ACTIONLINT)

generate: ## Regenerate golden files and the generated parts of docs/.
	go test ./config ./metrics ./alerting ./dashboards/generate ./web -update
	go test ./test/deploy -update # the chart files derived from them

kafka: ## Run the tests that need a real Kafka.
	LSO_KAFKA=$(KAFKA) go test -p 1 -timeout 40m ./test/...

parity: ## Compare client files with Kafka's own client, and try tunnels, on a real Kafka (needs openssl).
	LSO_LONG=1 LSO_KAFKA=$(KAFKA) go test -count=1 -timeout 20m -run 'ParityOnKafka|TunnelsOnKafka' ./test/e2e/secured

model: ## Check transaction outcomes in every history up to the full bounds, and in long random ones.
	GOGC=800 go test -count=1 -timeout 60m -v -run Histor ./internal/recovery/evidence -full

protocol: ## Interrupt a restore and a rewrite before each of their requests (20 minutes).
	GOGC=400 go test -count=1 -timeout 60m -v -run TestRestoreProtocol ./cmd/lso-exporter -every-step

hangs: ## Create hanging transactions on a real Kafka and repair them (10 minutes; JDK 17, Maven, confluent-kafka).
	LSO_KAFKA=$(KAFKA) go test -count=1 -timeout 60m -v ./test/e2e/hangs -hangs $(HANGS)

suites: ## Run other clients' own tests, on the simulator and on a real Kafka (half an hour).
	cd test/conformance/suites && LSO_KAFKA=$(KAFKA) go test -count=1 -timeout 120m -v .

frameworks: ## Check the alerts beside real Flink, Streams, Connect and Spring (half an hour; Linux, JDK 17, Maven, Prometheus).
	mkdir -p dist
	LSO_FRAMEWORKS=1 LSO_KAFKA=$(KAFKA) go test -count=1 -timeout 50m -v -artifacts -outputdir $(CURDIR)/dist -skip LivePages ./test/e2e/frameworks

live: ## Check the pages for real consumers through restarts and an outage (50 minutes; Linux, JDK 17, Maven, confluent-kafka, Alertmanager).
	mkdir -p dist
	LSO_FRAMEWORKS=1 LSO_KAFKA=$(KAFKA) go test -count=1 -timeout 70m -v -artifacts -outputdir $(CURDIR)/dist -run LivePages ./test/e2e/frameworks

alerts: ## Run the tests of alerts that need promtool, Prometheus and Alertmanager.
	LSO_PROMETHEUS=1 go test -timeout 20m ./alerting ./test/e2e/alerts ./test/e2e/alertoracle

oracle: ## Check the alert rules against 200 seeded histories; needs promtool.
	LSO_PROMETHEUS=1 go test -timeout 60m ./test/e2e/alertoracle -histories 200 -retention 200

stories: ## Check the notifications of every story and of 1,000 seeded consumers; needs promtool.
	LSO_PROMETHEUS=1 go test -timeout 90m -run 'TestStories|TestVariations' ./test/e2e/alertoracle -long-stories -variations 1000

rulers: ## Run the rule scenarios on Prometheus 3 and vmalert; needs Debian's victoria-metrics (vmalert runs for 18 minutes).
	GOBIN=$(CURDIR)/dist go install -tags remove_all_sd github.com/prometheus/prometheus/cmd/promtool@v0.316.0
	LSO_PROMETHEUS=1 LSO_PROMTOOL=$(CURDIR)/dist/promtool go test -count=1 -timeout 40m -run AlertScenarios ./alerting -vmalert 18

browser: ## Drive the status page in Chromium; needs Debian's chromium and npm.
	modules=$$(mktemp -d) && trap 'rm -rf "$$modules"' EXIT && npm install --silent --prefix "$$modules" playwright-core@1.66.1 && \
		NODE_PATH=$$modules/node_modules LSO_BROWSER=1 go test -count=1 -run Chromium ./web

pictures: ## Draw the pictures in docs/images (Prometheus, npm, Debian's chromium).
	test/pictures/run

chart: ## Validate the charts with Helm and Kubernetes (the first build takes 15 minutes).
	cd test/deploy/chart && go test -timeout 60m ./...

image: ## Build the image twice, compare, and run it; needs Linux, root and buildah.
	LSO_IMAGE=1 go test -count=1 -timeout 15m -v ./test/deploy/image

kubernetes: ## Run the Kubernetes guide and an upgrade in real pods, with Kafka and Prometheus (half an hour; Debian, root, cgroup v1, micromamba).
	tools=$$(test/kubernetes/tools) && LSO_KUBERNETES=$$tools LSO_KAFKA=$(KAFKA) go test -count=1 -timeout 80m -v ./test/kubernetes

bench: ## Run the benchmarks.
	go test -run '^$$' -bench . -benchmem ./...

bench-process: ## Measure whole processes with Prometheus (Linux). Add peers with ARGS="-kminion PATH".
	go build -o dist/lso-exporter ./cmd/lso-exporter
	go run ./test/bench/process $(ARGS)

vuln: ## Check for known vulnerabilities.
	go run $(GOVULNCHECK) ./...

ci: ## Run the checks required before a merge.
	.ci/run

judge: ## Run all checks, without a time limit.
	.ci/run --all
