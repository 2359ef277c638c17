"""Performance regression benchmarks: ``make bench``. See ``docs/benchmarks.md``.

Each module is one benchmark. `measuring` contains the shared tools, `data` the generated events,
and `baselines` the minimal reference implementations that the services are compared with.
"""

import sys
from pathlib import Path

ROOT = Path(__file__).parents[1]

# The benchmarks reuse the server stack and the API client of the test suite.
sys.path.append(str(ROOT / "tests"))
