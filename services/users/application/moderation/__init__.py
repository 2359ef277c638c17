"""Reports, cases, decisions and appeals (ADR 76)."""
