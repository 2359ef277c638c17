"""Renderers of the `night_report` package."""
