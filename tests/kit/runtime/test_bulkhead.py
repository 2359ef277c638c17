"""Tests for the `Bulkhead` concurrency limit."""

import pytest

from services.contracts.errors import TooManyRequestsError
from services.kit.runtime import bulkhead


async def test_full_bulkhead_rejects_caller_after_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(bulkhead, "WAIT_SECONDS", 0.01)
    printing = bulkhead.Bulkhead("documents", 1)
    for _ in range(2):
        async with printing.slot():
            with pytest.raises(TooManyRequestsError, match="many documents"):
                await printing.slot().__aenter__()
