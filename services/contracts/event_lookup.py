"""The events service's internal endpoint for looking up an event.

Other services call the endpoint when the ``event.created`` message has not reached them yet. The
response is an `EventCreated` payload with the event's current state.
"""

PATH = "/internal/events/{event_id}"
