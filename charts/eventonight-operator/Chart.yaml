apiVersion: v2
name: eventonight-operator
description: Kubernetes operator that reconciles EvenToNight resources
type: application
version: 0.3.0
appVersion: 0.3.0
keywords: [eventonight, operator, rabbitmq, keycloak, mongodb]
