"""The query parameter that selects a standing scope."""

from typing import Annotated

from litestar.params import QueryParameter

SeriesId = Annotated[str | None, QueryParameter(name="seriesId", max_length=255)]
