"""Generators for the configuration that the Helm chart and the local stack share."""
