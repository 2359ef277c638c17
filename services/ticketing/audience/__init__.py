"""Subscribers, their consent, segments and suppressions."""
