apiVersion: v2
name: flotilla
description: A Kafka-compatible distributed log
type: application
version: 2.0.0-SNAPSHOT
appVersion: 2.0.0-SNAPSHOT
kubeVersion: ">=1.30.0-0"
