"""The query parameter that selects a standing scope."""

from typing import Annotated

from litestar.params import QueryParameter

SeriesId = Annotated[str | None, QueryParameter(name="seriesId", min_length=1, max_length=255)]
