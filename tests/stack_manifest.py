"""The manifest of the stacks that pytest and the benchmarks start."""

from pathlib import Path

import yaml

from local import configuration


def write(folder: Path, checkout: Path = configuration.ROOT) -> Path:
    """Copy a checkout's local manifest into the folder, and return the path of the copy.

    The copy uses the default payout settings (manual, after three days) and allows all currencies,
    so organizers can sell tickets without onboarding or a second factor. It retains the
    platform fee.
    """
    source = checkout / configuration.MANIFEST.relative_to(configuration.ROOT)
    document = yaml.safe_load(source.read_text(encoding="utf-8"))
    payments = document["spec"]["payments"]
    # Benchmarks also run older checkouts, which do not have these fields.
    payments.pop("currencies", None)
    if "requireSecondFactor" in payments.pop("payouts", {}):
        payments["payouts"] = {"requireSecondFactor": False}
    # A test can exceed these limits quickly, even on a slow machine.
    document["spec"]["gateway"] |= {"requestsPerSecond": 100, "burst": 200}
    manifest = folder / "manifest.yaml"
    manifest.write_text(yaml.safe_dump(document, sort_keys=False), encoding="utf-8")
    return manifest
