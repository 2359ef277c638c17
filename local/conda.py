"""Install programs from the hashed conda-forge locks with micromamba (ADR 64).

The Makefile runs this module without the virtual environment, so it uses only the standard library.
"""

import argparse
import contextlib
import hashlib
import os
import platform
import shutil
import sys
from dataclasses import dataclass
from pathlib import Path

from local import downloads, versions
from local.downloads import FetchError, Report

CREATE = ("micromamba", "create", "--yes", "--override-channels", "--channel=conda-forge")
BACKUP_PROGRAMS = ("restic", "mongodump", "mongorestore", "pg_dump", "psql")
LINKS = Path(__file__).parents[1] / ".cache" / "bin"


@dataclass(frozen=True)
class Environment:
    """A lock file and the entries of versions.toml that it was solved for."""

    lock: Path
    programs: tuple[versions.Program, ...]

    @property
    def prefix(self) -> Path:
        """The installation directory, which changes with the content of the lock."""
        digest = hashlib.sha256(self.lock.read_bytes()).hexdigest()
        return downloads.cache() / f"conda-{digest[:12]}"

    def is_installed(self) -> bool:
        """Return whether the installation is complete."""
        return (self.prefix / ".stamp").exists()

    def is_available(self) -> bool:
        """Return whether the environment is installed, or can be installed on this machine."""
        is_locked_platform = (platform.system(), platform.machine()) == ("Linux", "x86_64")
        return self.is_installed() or (is_locked_platform and bool(shutil.which("micromamba")))

    def locked_version(self, program: versions.Program) -> str:
        """Return the exact version of a program in the lock.

        Raises:
            FetchError: The lock does not match versions.toml.
        """
        for line in self.lock.read_text().splitlines():
            package, version, _ = line.split("=", 2)
            if package == program.conda and f"{version}.".startswith(f"{program.version}."):
                return version
        raise FetchError(
            f"{self.lock.name} has no {program.conda} {program.version}; "
            "run: scripts/lock-conda-forge"
        )

    def create(self, prefix: Path, *options: str) -> None:
        """Install exactly the locked packages into a new directory."""
        downloads.run([*CREATE, "--no-deps", f"--prefix={prefix}", f"--file={self.lock}", *options])

    def install(self, report: Report) -> None:
        """Install the environment into the download cache, unless it is already there.

        Raises:
            FetchError: micromamba is unavailable or failed.
        """
        packages = ", ".join(program.conda for program in self.programs if program.conda)
        if not self.is_available():
            raise FetchError(f"installing {packages} needs micromamba on Linux x86-64")
        with downloads.cache_lock(report):
            if self.is_installed():
                return
            report(f"Installing from conda-forge (about a minute the first time): {packages}")
            shutil.rmtree(self.prefix, ignore_errors=True)
            self.create(self.prefix)
            (self.prefix / ".stamp").touch()

    def link(self, folder: Path, *names: str) -> None:
        """Link some of the installed programs into a folder.

        The environment's own `bin` directory would also shadow the machine's Python and OpenSSL.
        """
        folder.mkdir(parents=True, exist_ok=True)
        for name in names:
            link = folder / name
            target = self.prefix / "bin" / name
            if link.resolve() != target.resolve():
                link.unlink(missing_ok=True)
                # A parallel make job may have created the same link.
                with contextlib.suppress(FileExistsError):
                    link.symlink_to(target)


STACK = Environment(
    Path(__file__).with_name("conda-forge.lock"),
    (*versions.SERVERS.values(), *versions.RUNTIMES.values()),
)
BACKUP = Environment(
    Path(__file__).with_name("conda-forge-backup.lock"),
    (*versions.BACKUP_TOOLS.values(), versions.SERVERS["postgres"]),
)
RELEASE = Environment(
    Path(__file__).with_name("conda-forge-release.lock"), tuple(versions.RELEASE_TOOLS.values())
)
BROWSER = Environment(
    Path(__file__).with_name("conda-forge-browser.lock"), tuple(versions.BROWSER_TOOLS.values())
)
ENVIRONMENTS = (STACK, BACKUP, RELEASE, BROWSER)


def backup_path(report: Report) -> str:
    """Install the backup tools if necessary, and return a value for PATH that includes them.

    Without micromamba, the tools must already be on the PATH.

    Raises:
        FetchError: A tool is missing and cannot be installed.
    """
    path = os.environ.get("PATH", os.defpath)
    if BACKUP.is_available():
        BACKUP.install(report)
        return f"{BACKUP.prefix / 'bin'}:{path}"
    if missing := [name for name in BACKUP_PROGRAMS if shutil.which(name) is None]:
        raise FetchError(f"backups need micromamba, or these programs: {', '.join(missing)}")
    return path


def link_node(folder: Path, report: Report) -> None:
    """Link the locked Node.js into a folder. Without micromamba, require Node.js on the PATH."""
    if not STACK.is_available():
        if shutil.which("npm") is None:
            raise FetchError("npm is missing: install micromamba, or Node.js 20.19 or newer")
        return
    STACK.install(report)
    STACK.link(folder, "node", "npm", "npx")


def python_path(report: Report) -> Path:
    """Return the locked Python interpreter. Without micromamba, return the running one."""
    if not STACK.is_available():
        return Path(sys.executable)
    STACK.install(report)
    return STACK.prefix / "bin" / "python3"


def _report(line: str) -> None:
    sys.stderr.write(f"{line}\n")


def main() -> int:
    """Run the command line and return its exit status."""
    parser = argparse.ArgumentParser(prog="python -m local.conda")
    add = parser.add_subparsers(dest="command", required=True).add_parser
    add("node", help="link Node.js into .cache/bin")
    add("python", help="print the path of the locked Python interpreter")
    add("release", help="install the release tools and print their directory")
    command = parser.parse_args().command
    try:
        if command == "node":
            link_node(LINKS, _report)
        elif command == "python":
            sys.stdout.write(f"{python_path(_report)}\n")
        else:
            RELEASE.install(_report)
            sys.stdout.write(f"{RELEASE.prefix / 'bin'}\n")
    except FetchError as error:
        _report(str(error))
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
