#!/usr/bin/env python3
"""Makes the wheel from the archive of a release: `backend.py <archive> <directory>`. Also pip's build backend."""

import base64
import hashlib
import io
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import zipfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
ENTRY_POINTS = "[console_scripts]\nmoldau = moldau.__main__:main\n\n[pytest11]\nmoldau = moldau.pytest_plugin\n"
PLATFORMS = (
    "Moldau's wheels are for Linux with glibc 2.34 or later, on x86-64 or arm64. "
    "On other systems, run Moldau's container image, for example with Testcontainers."
)


def metadata(version: str) -> bytes:
    return (
        f"Metadata-Version: 2.1\nName: moldau\nVersion: {version}\n"
        "Summary: A real Kafka-compatible cluster for tests, without Docker or Java\n"
        "License: Apache-2.0\nClassifier: Framework :: Pytest\nRequires-Python: >=3.14\n"
        f"Description-Content-Type: text/markdown\n\n{(HERE / 'README.md').read_text()}"
    ).encode()


def name_parts(archive: Path) -> tuple[str, str]:
    """Returns the version and the architecture."""
    match = re.fullmatch(r"moldau-([\d.]+)-linux-(\w+)\.tar\.gz", archive.name)
    if match is None:
        sys.exit(f"{archive} is not an archive of Moldau")
    return match[1], match[2]


def pack_wheel(archive: Path, directory: Path, system: str = "manylinux_2_34") -> Path:
    version, machine = name_parts(archive)
    tag, info = f"py3-none-{system}_{machine}", f"moldau-{version}.dist-info"
    files = {f"moldau/{path.name}": path.read_bytes() for path in sorted((HERE / "moldau").glob("*.*"))}
    with tarfile.open(archive) as packed:
        for member in packed:
            name = member.name.partition("/")[2]
            content = packed.extractfile(member)
            if content is not None and name != "README.md":
                place = "moldau/bin" if name == "moldau" else f"{info}/licenses"
                files[f"{place}/{Path(name).name}"] = content.read()
    files[f"{info}/METADATA"] = metadata(version)
    files[f"{info}/WHEEL"] = f"Wheel-Version: 1.0\nGenerator: moldau\nRoot-Is-Purelib: false\nTag: {tag}\n".encode()
    files[f"{info}/entry_points.txt"] = ENTRY_POINTS.encode()
    record = "".join(f"{name},sha256={digest(content)},{len(content)}\n" for name, content in files.items())
    files[f"{info}/RECORD"] = f"{record}{info}/RECORD,,\n".encode()
    wheel = directory / f"moldau-{version}-{tag}.whl"
    with zipfile.ZipFile(wheel, "w") as output:
        for name, data in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (0o100755 if name == "moldau/bin/moldau" else 0o100644) << 16
            output.writestr(entry, data, zipfile.ZIP_DEFLATED)
    return wheel


def digest(content: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")


def pack_notice(version: str, directory: Path) -> Path:
    """Returns a source package without the program. pip takes it where no wheel fits, and then shows PLATFORMS."""
    path = directory / f"moldau-{version}.tar.gz"
    files = {name: (ROOT / name).read_bytes() for name in ("pyproject.toml", "packaging/python/backend.py")}
    with tarfile.open(path, "w:gz") as output:
        for name, content in {**files, "PKG-INFO": metadata(version)}.items():
            entry = tarfile.TarInfo(f"moldau-{version}/{name}")
            entry.size = len(content)
            output.addfile(entry, io.BytesIO(content))
    return path


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    """Compiles the program. It installs no system packages, because pip hides the questions of sudo."""
    if platform.system() != "Linux" or not (ROOT / "CMakeLists.txt").exists():
        sys.exit(PLATFORMS)
    remedy = (
        "Installing Moldau from its sources compiles it, which needs Debian 12, GCC 16, CMake 4.4 and the packages "
        f"that './dev setup' installs in a clone. Run that first, or install the wheel of a release. {PLATFORMS}"
    )
    if missing := [tool for tool in ("cmake", "ninja") if shutil.which(tool) is None]:
        sys.exit(f"{' and '.join(missing)} not found. {remedy}")
    build = ROOT / "build/release"
    with tempfile.TemporaryDirectory() as scratch:
        for command in (
            ["cmake", "--preset", "release", "-DMOLDAU_QUICK_BUILD=OFF"],
            ["ninja", "-C", str(build), f"-j{len(os.sched_getaffinity(0))}", "moldau_portable"],
            ["packaging/archive/pack", str(build / "packaging/archive/moldau"), scratch],
        ):
            if subprocess.run(command, cwd=ROOT).returncode != 0:
                sys.exit(f"'{' '.join(command)}' has failed. {remedy}")
        return pack_wheel(next(Path(scratch).iterdir()), Path(wheel_directory), system="linux").name


def main(archive: Path, directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    print(pack_wheel(archive, directory), pack_notice(name_parts(archive)[0], directory), sep="\n")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]), Path(sys.argv[2]))
