"""EvenToNight's services: one room per bounded context."""

import zoneinfo

# The locked package tzdata tells the time: the files of the machine may be years older.
zoneinfo.reset_tzpath(())
