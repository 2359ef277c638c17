"""Repositories for door settings, devices, scans and the sync feed."""
