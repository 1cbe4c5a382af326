apiVersion: v2
name: lso-exporter-sidecar
description: lso-exporter as a sidecar in the pods of your own chart
type: library
# Charts that depend on a copy of this directory name this version, so it does not
# change. deploy/release/build gives the packaged chart the release's version.
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.28.0-0"
home: https://github.com/lso-exporter/lso-exporter
sources:
  - https://github.com/lso-exporter/lso-exporter
keywords: [kafka, transactions, prometheus, exporter, sidecar]
annotations:
  artifacthub.io/license: Apache-2.0
