"""Annotations that administrators set on an EvenToNight resource to control the operator."""

PAUSED = "eventonight.io/paused"
ROTATE = "eventonight.io/rotate"
# Comma-separated UIDs (or names) of former owners that an administrator confirms are deleted.
OWNER_GONE = "eventonight.io/owner-gone"
