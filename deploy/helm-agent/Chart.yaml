apiVersion: v2
name: hoodcloud-agent
description: The hoodcloud agent for the blockchain nodes in the StatefulSets of one namespace.
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.30.0-0"
