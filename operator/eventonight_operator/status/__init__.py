"""Computes and stores the resource status: conditions, summary, drift and data loss."""
