"""The night report: all sales, the cash count and the headcount of one event."""
