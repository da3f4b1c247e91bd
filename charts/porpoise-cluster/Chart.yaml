apiVersion: v2
name: porpoise-cluster
description: "A MySQL cluster with its users, databases and backup schedule. Requires the Porpoise operator."
type: application
# `make release` checks that both versions match package.json.
version: 0.8.0
appVersion: 0.8.0
keywords: [mysql, database]
