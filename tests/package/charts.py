"""What the tests of the Helm chart share: its sample configurations, and the chart of the last release."""

import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import last_release
from apache_kafka import Unavailable
from moldau_broker import ROOT

CHART = ROOT / "packaging/helm/moldau"
CONFIGURATIONS = {path.stem: path for path in sorted((ROOT / "tests/package/chart_values").glob("*.yaml"))}


def former_chart(directory):
    """Writes the chart of the last release into a new directory. Raises Unavailable."""
    return export_commit(f"{last_release.COMMIT}:packaging/helm/moldau", directory)


def export_commit(tree, directory):
    """Writes the files of a commit, or of COMMIT:FOLDER, into a new directory. Raises Unavailable."""
    archive = subprocess.run(["git", "-C", ROOT, "archive", tree], capture_output=True)
    if archive.returncode != 0:
        raise Unavailable(f"the history of this checkout lacks {tree}")
    directory.mkdir()
    subprocess.run(["tar", "-x", "-C", directory], input=archive.stdout, check=True)
    return directory
