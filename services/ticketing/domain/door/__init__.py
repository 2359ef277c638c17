"""Door rules, devices and scans, as specified in docs/door-protocol.md."""
