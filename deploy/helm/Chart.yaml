apiVersion: v2
name: hoodcloud
description: The hoodcloud control plane, which upgrades fleets of blockchain nodes. You provide Postgres and Temporal.
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.30.0-0"
