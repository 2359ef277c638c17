"""Prints the overview of an installation, as the operator that runs in this pod has it.

It imports nothing of the operator: that alone takes longer than all of ``kubectl etn status``.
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
