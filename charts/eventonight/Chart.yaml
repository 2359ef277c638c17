apiVersion: v2
name: eventonight
description: >-
  EvenToNight, a nightlife platform. Installs the EvenToNight resource, the gateway, MongoDB,
  RabbitMQ, Keycloak, Redis and an S3 server. Each server can be replaced by an external one.
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.30.0-0"
keywords: [events, tickets, nightlife]
