"""Use cases of the events service and the interfaces they depend on."""
