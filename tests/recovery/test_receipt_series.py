"""Receipt numbers that a restore lost are not issued again."""

from datetime import UTC, datetime
from unittest.mock import AsyncMock

from services.kit.restore_hooks import Restore
from services.kit.storage.mongo import Mongo
from services.ticketing.accounting.storage.receipts import NUMBERS, MongoReceipts

TARGET = datetime(2027, 1, 2, 21, 30, tzinfo=UTC)


async def test_each_restore_of_one_backup_starts_another_series(database: Mongo) -> None:
    restore_times = iter([TARGET.replace(second=1), TARGET.replace(second=2)])
    receipts = MongoReceipts(database, clock=lambda: next(restore_times))
    await receipts.next_number("club")
    backup = await database[NUMBERS].find().to_list()
    issued = [await receipts.next_number(seller) for seller in ("club", "new")]
    for _ in range(2):
        await database[NUMBERS].delete_many({})
        await database[NUMBERS].insert_many(backup)
        await receipts.start_series(Restore(id="restore", target=TARGET), AsyncMock())
        issued += [await receipts.next_number(seller) for seller in ("club", "new")]
    assert issued[::2] == ["000002", "R270102213001-000002", "R270102213002-000002"]
    assert issued[1::2] == ["000001", "R270102213001-000001", "R270102213002-000001"]
