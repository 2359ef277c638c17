"""Keeps libraries from importing packages that a service never runs (docs/adr/0050-memory.md).

It imports nothing of the product, so that it can run before any library is imported.
"""

import importlib
import sys
import warnings
from collections.abc import Iterable
from types import ModuleType
from typing import Final

# Libraries import these wherever they are installed, and do without them where they are not:
# coloured tracebacks, httpx's command line, Litestar's other models.
HIDDEN: Final = ("rich", "httpx._main", "pydantic", "attrs")
# The same, by service. Only ticketing has aiohttp, which needs `attr`.
HIDDEN_FROM: Final = {
    **dict.fromkeys(
        ("events", "media", "interactions", "chat", "notifications", "frontend"), ("attr",)
    ),
    "users": ("attr", "charset_normalizer"),
}
# The same, but only while the service is imported: tracing imports some of them afterwards.
HIDDEN_AT_FIRST: Final = {
    "notifications": ("aiohttp", "requests", "websocket", "opentelemetry"),
    "ticketing": ("requests",),
}
# Litestar does not do without these, though only its debugger and its YAML documents use them.
DEFERRED: Final = ("pdb", "yaml")


def leave_out(service: str) -> None:
    """Do so for this process; of a name that is no service's, what holds for all."""
    # requests would guess the encoding of a text by it; Keycloak and tracing go without guesses.
    warnings.filterwarnings("ignore", "Unable to find acceptable character detection")
    _hide([*HIDDEN, *HIDDEN_FROM.get(service, ())])
    for name in DEFERRED:
        _defer(name)
    if hidden := _hide(HIDDEN_AT_FIRST.get(service, ())):
        importlib.import_module(f"services.{service}.app")
        for name in hidden:
            del sys.modules[name]


def _hide(packages: Iterable[str]) -> list[str]:
    """Have packages seem not to be installed, and return those that were not imported yet."""
    hidden = [name for name in packages if name not in sys.modules]
    sys.modules.update(dict.fromkeys(hidden))  # type: ignore[arg-type]
    return hidden


def _defer(name: str) -> None:
    """Have a module imported when one of its attributes is read.

    `importlib.util.LazyLoader` would load it at the first import statement that finds it.
    """
    stand_in = ModuleType(name)

    def load(attribute: str) -> object:
        if attribute == "__file__":  # which `repr` and `inspect` ask of any module
            raise AttributeError(attribute)
        if sys.modules.get(name) is stand_in:
            del sys.modules[name]
        return getattr(importlib.import_module(name), attribute)

    vars(stand_in)["__getattr__"] = load
    sys.modules.setdefault(name, stand_in)
