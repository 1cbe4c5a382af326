apiVersion: v2
name: lso-exporter
description: Monitors the last stable offsets, high watermarks and consumer groups of Kafka clusters that use transactions
type: application
# `make generate` copies both versions from internal/version/VERSION.
version: 0.14.0
appVersion: 0.14.0
kubeVersion: ">=1.28.0-0"
home: https://github.com/lso-exporter/lso-exporter
sources:
  - https://github.com/lso-exporter/lso-exporter
keywords: [kafka, transactions, prometheus, exporter]
annotations:
  artifacthub.io/license: Apache-2.0
