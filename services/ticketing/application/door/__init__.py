"""Use cases for door devices, scans and the live view."""
