"""Serves the web app: its files, and pages that say what they show before any script runs."""
