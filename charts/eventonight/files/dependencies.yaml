# Generated; see scripts/generate.
chat:
- keycloak
- media
- mongodb
- rabbitmq
events:
- keycloak
- media
- mongodb
- rabbitmq
- ticketing
- users
frontend:
- events
- keycloak
- ticketing
- users
interactions:
- keycloak
- mongodb
- rabbitmq
- users
media:
- keycloak
- rabbitmq
- s3
notifications:
- keycloak
- mongodb
- rabbitmq
- redis
- ticketing
- users
ticketing:
- events
- keycloak
- media
- mongodb
- rabbitmq
- users
users:
- chat
- events
- interactions
- keycloak
- media
- mongodb
- notifications
- rabbitmq
- ticketing
