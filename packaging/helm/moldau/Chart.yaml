apiVersion: v2
name: moldau
description: A cluster of Moldau, the Kafka-compatible event-streaming broker
type: application
version: 0.6.0
appVersion: "0.6.0"
