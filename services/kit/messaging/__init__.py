"""Messaging over RabbitMQ: transactional outbox, relay, consumers and inbox."""
