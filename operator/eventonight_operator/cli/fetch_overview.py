"""Print an installation's overview, fetched from the operator process in the same pod.

This module avoids importing the operator, which would more than double the run time of ``kubectl
etn status``.
"""

import os
import sys
from http import HTTPStatus
from http.client import HTTPConnection

TIMEOUT_SECONDS = 30

if __name__ == "__main__":
    connection = HTTPConnection("localhost", int(os.environ["PORT"]), timeout=TIMEOUT_SECONDS)
    connection.request("GET", f"/overview/{sys.argv[1]}")
    response = connection.getresponse()
    sys.stdout.buffer.write(response.read())
    sys.exit(response.status != HTTPStatus.OK)
