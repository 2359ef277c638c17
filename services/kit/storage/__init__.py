"""MongoDB infrastructure: connections, transactions, and coordination between replicas."""
