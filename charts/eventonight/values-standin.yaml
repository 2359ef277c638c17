# Locally built images, for a machine without access to an image registry.
images:
  mongodb: offline/mongo:6.0
  rabbitmq: offline/rabbitmq:3.10
  keycloak: offline/keycloak:26.4
  postgres: offline/postgres:15
  redis: offline/redis:7
  s3: offline/seaweedfs:4
  gateway: offline/traefik:3
  prometheus: offline/prometheus:2
  alertmanager: eventonight-alertmanager:standin # .ci/alertmanager.Dockerfile
