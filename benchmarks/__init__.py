"""Performance regression benchmarks: ``make bench``. See ``docs/benchmarks.md``.

Each module is one benchmark. `measuring` contains the shared tools, `data` the generated events,
and `floors` the minimal reference implementations that the services are compared with.
"""

import sys
from pathlib import Path

ROOT = Path(__file__).parents[1]

# The stack of real servers and the client are those of the tests.
sys.path.append(str(ROOT / "tests"))
