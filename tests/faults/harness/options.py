"""The load of the fault tests. These options never change which tests run."""

import os

SHORT = bool(os.environ.get("SHORT"))
REQUESTS_PER_KIND = 60 if SHORT else 500
