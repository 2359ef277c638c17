"""Run the operator and kill it just before write number ``CRASH_AT`` (counted from 1)."""

import itertools
import os
import signal
import sys

from eventonight_operator.__main__ import main
from eventonight_operator.engine.fencing import FENCE

if __name__ == "__main__":
    check = FENCE.check
    writes = itertools.count(1)

    def crashing(system: str) -> None:
        check(system)
        if next(writes) == int(os.environ["CRASH_AT"]):
            os.kill(os.getpid(), signal.SIGKILL)

    FENCE.check = crashing  # type: ignore[method-assign]
    sys.exit(main())
