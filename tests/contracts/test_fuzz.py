"""Schemathesis, briefly: no 5xx, no answer of another shape than the document says."""

from pathlib import Path

import pytest

from client import Client
from fuzzing import fuzz
from services import catalogue

pytestmark = pytest.mark.long


@pytest.mark.parametrize("service", catalogue.CONTEXTS)
async def test_a_service_keeps_to_its_own_document(
    product: Client, tmp_path: Path, service: str
) -> None:
    await fuzz(product, service, tmp_path, phases="coverage,fuzzing", examples=20, seconds=180)
