"""Use cases of the interactions service and the ports they depend on."""
