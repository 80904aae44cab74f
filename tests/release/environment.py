"""The environment of all parts of a release. It has a file of its own, because a change here outdates every result."""

import os


def environment_for(commit):
    """Drops the caller's variables, which could name another binary. The seeds follow from the commit, because a
    repeated part must meet the same failure again."""
    kept = {name: value for name, value in os.environ.items() if not name.startswith("MOLDAU")}
    return {**kept, "MOLDAU_NO_SKIPS": "1", "MOLDAU_SEED": str(int(commit[:7], 16))}
