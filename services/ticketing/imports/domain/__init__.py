"""Reads files into rows, without I/O."""
