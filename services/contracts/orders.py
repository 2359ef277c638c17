"""The internal routes that the ticketing service offers to other services."""

# Responds with a JSON boolean: whether tickets of the event are held or were ever sold.
HAS_ORDERS_PATH = "/internal/events/{event_id}/has-orders"
# Responds with the valid tickets of an order as a PDF, or with 404 if there are none.
TICKETS_PDF_PATH = "/internal/orders/{order_id}/pdf"
