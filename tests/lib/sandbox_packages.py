"""Makes the wheel and the npm packages from the binary under test, and runs pytest with that wheel."""

import os
import subprocess

import client_packages
import moldau_broker

PACKAGING = moldau_broker.ROOT / "packaging"
CASES = client_packages.CLIENTS / "sandbox-python"


def make(directory):
    """Writes the packages, and installs the wheel into `site` below the directory."""
    archive = subprocess.check_output(
        [PACKAGING / "archive/pack", moldau_broker.binary(), directory], text=True
    ).strip()
    for packer in ("python/backend.py", "npm/pack"):
        subprocess.run([PACKAGING / packer, archive, directory], check=True, stdout=subprocess.DEVNULL)
    install = ["-m", "pip", "install", "-q", "--no-index", "--target", directory / "site", *directory.glob("*.whl")]
    subprocess.run([client_packages.python(CASES.name), *install], check=True)


def run_pytest(directory, *arguments):
    """Returns the finished run. The sandboxes' directories are in `tmp` below the directory."""
    (directory / "tmp").mkdir(exist_ok=True)
    variables = {
        "PYTHONPATH": str(directory / "site"),
        "TMPDIR": str(directory / "tmp"),
        "PYTHONDONTWRITEBYTECODE": "1",
    }
    command = [client_packages.python(CASES.name), "-m", "pytest", "-p", "no:cacheprovider", *arguments]
    return subprocess.run(
        command, cwd=directory, env=os.environ | variables, capture_output=True, text=True, timeout=600, check=False
    )
