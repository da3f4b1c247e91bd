apiVersion: v2
name: porpoise
description: "A Kubernetes operator for highly available MySQL"
type: application
# scripts/chart.ts copies version and appVersion from package.json.
kubeVersion: ">=1.30.0-0"
keywords: [mysql, database, operator]
