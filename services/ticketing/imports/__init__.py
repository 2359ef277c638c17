"""Imports outside tickets, guest lists and contacts from CSV files and pasted text."""
