"""Annotations that administrators set on an EvenToNight resource to control the operator."""

PAUSED = "eventonight.io/paused"
ROTATE = "eventonight.io/rotate"
ROTATION_GROUPS = ("messaging", "identity", "mongodb", "administrators", "all")
# Written by the operator when it removes `ROTATE`: JSON with the lists `new` and `skipped`.
ROTATION_RESULT = "eventonight.io/rotation-result"
# Annotation listing the UIDs or names of EvenToNight resources that an administrator confirms are
# deleted, separated by commas. Their databases, realms and vhosts can then be taken over.
OWNER_GONE = "eventonight.io/owner-gone"
UPDATE = "eventonight.io/update"
UPDATE_REQUESTS = ("check", "now", "retry", "revert", "resume")
BACKUP = "eventonight.io/backup"
BACKUP_REQUESTS = ("reclaim", "acknowledge")
# Written by the operator: a copy of the running version, which is read if the status is lost.
RUNNING_RELEASE = "eventonight.io/running-release"
