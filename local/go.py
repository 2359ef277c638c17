"""Build the counterparts of the cluster tests from their Go modules (ADR 111).

Neither `make up` nor `.ci/run` needs these programs. Each is built on first use, which takes up to
20 minutes on two cores, and is then kept in the download cache.
"""

import argparse
import hashlib
import json
import shutil
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from local import downloads
from local.downloads import FetchError, Report
from local.versions import COUNTERPARTS, GO, SERVERS, Program

BUILD_SECONDS = 3_600
VARIABLES = {
    "GOTOOLCHAIN": f"go{GO.version}",
    "GOWORK": "off",
    "CGO_ENABLED": "0",
    "GOFLAGS": "-buildvcs=false -trimpath -mod=mod",
}
PROMETHEUS = SERVERS["prometheus"]
# The chart discovers its targets through DNS. The other mechanisms would slow the build down.
PROMETHEUS_TAGS = "remove_all_sd,enable_dns_sd"
PROMETHEUS_VERSION = f"-X github.com/prometheus/common/version.Version={PROMETHEUS.version}"


@dataclass(frozen=True)
class Build:
    """A main package of a module, with its build tags and linker flags."""

    module: Program
    package: str
    tags: str = ""
    ldflags: str = ""


BUILDS = {
    "kube-router": Build(COUNTERPARTS["kube-router"], "./cmd/kube-router"),
    "cloudnative-pg": Build(COUNTERPARTS["cloudnative-pg"], "./cmd/manager"),
    "helm-controller": Build(COUNTERPARTS["helm-controller"], "."),
    "source-controller": Build(COUNTERPARTS["source-controller"], "."),
    "prometheus": Build(PROMETHEUS, "./cmd/prometheus", PROMETHEUS_TAGS, PROMETHEUS_VERSION),
    "promtool": Build(PROMETHEUS, "./cmd/promtool", PROMETHEUS_TAGS, PROMETHEUS_VERSION),
}


def source(module: Program) -> Path:
    """Download a module if necessary, and return its read-only directory in Go's module cache.

    Raises:
        FetchError: Go is missing, the download failed, or the checksum differs from versions.toml.
    """
    download = json.loads(
        downloads.run(["go", "mod", "download", "-json", module.module], VARIABLES)
    )
    if download["Sum"] != module.sum:
        raise FetchError(f"{module.module}: expected sum {module.sum}, got {download['Sum']}")
    return Path(download["Dir"])


def _report(line: str) -> None:
    sys.stderr.write(f"{line}\n")


def program(name: str, report: Report = _report) -> Path:
    """Return the path of a static program of `BUILDS`, and build it unless it is cached.

    Raises:
        FetchError: The module could not be downloaded or built.
    """
    build = BUILDS[name]
    inputs = (build.module.sum, build.package, build.tags, build.ldflags, VARIABLES)
    digest = hashlib.sha256(repr(inputs).encode()).hexdigest()
    path = downloads.cache() / f"go-{digest[:12]}" / name
    if path.exists():
        return path
    # A separate lock, so that `make up` does not wait for a build.
    with downloads.cache_lock(report, "go.lock"):
        if not path.exists():
            report(f"Building {name} from {build.module.module} (up to 20 minutes the first time)")
            _compile(build, path)
    return path


def _compile(build: Build, target: Path) -> None:
    """Build in a copy of the module, because `go install` rejects `replace` directives."""
    with tempfile.TemporaryDirectory(prefix="go-build-", dir=downloads.cache()) as folder:
        copy = Path(folder) / "module"
        shutil.copytree(source(build.module), copy)
        downloads.run(["chmod", "-R", "u+w", str(copy)])
        go = ["go", "-C", str(copy)]
        # A module's archive omits nested modules, so their published versions are used.
        go_mod = json.loads(downloads.run([*go, "mod", "edit", "-json"], VARIABLES))
        for rule in go_mod.get("Replace") or ():
            if rule["New"]["Path"].startswith("."):
                drop = f"-dropreplace={rule['Old']['Path']}"
                downloads.run([*go, "mod", "edit", drop], VARIABLES)
        output = Path(folder) / target.name
        options = [f"-tags={build.tags}", f"-ldflags=-s -w {build.ldflags}", f"-o={output}"]
        downloads.run([*go, "build", *options, build.package], VARIABLES, BUILD_SECONDS)
        target.parent.mkdir(exist_ok=True)
        output.replace(target)


def main() -> None:
    """Build a program if necessary, and print its path."""
    parser = argparse.ArgumentParser(prog="python -m local.go", description=main.__doc__)
    parser.add_argument("program", choices=BUILDS)
    try:
        sys.stdout.write(f"{program(parser.parse_args().program)}\n")
    except FetchError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
