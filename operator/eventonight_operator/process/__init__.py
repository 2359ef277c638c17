"""The operator process: watches, leader election and health probes."""
