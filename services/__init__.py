"""The EvenToNight backend services, with one package per bounded context."""

import zoneinfo

# Use the pinned tzdata package, because the host's time zone files may be years older.
zoneinfo.reset_tzpath(())
