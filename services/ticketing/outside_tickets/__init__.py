"""Tickets that other platforms sold, and that the door accepts."""
