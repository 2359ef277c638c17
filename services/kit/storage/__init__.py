"""MongoDB infrastructure: connections, transactions, and coordination between service instances."""
