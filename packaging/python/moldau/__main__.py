"""The command `moldau`, and `python -m moldau`."""

import os
import signal
import sys

PROGRAM = os.path.join(os.path.dirname(__file__), "bin", "moldau")


def main() -> None:
    # Python ignores these signals, and the program and its children would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    os.execv(PROGRAM, ["moldau", *sys.argv[1:]])


if __name__ == "__main__":
    main()
