"""Who finds no place in time is told to come back, and takes none."""

import pytest

from services.contracts.errors import TooManyRequestsError
from services.kit.runtime import bulkhead


async def test_who_waits_too_long_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(bulkhead, "WAIT_SECONDS", 0.01)
    printing = bulkhead.Bulkhead("documents", 1)
    for _ in range(2):
        async with printing.turn():
            with pytest.raises(TooManyRequestsError, match="many documents"):
                await printing.turn().__aenter__()
