"""One email when the ticket sale of an event opens."""
