"""The main loop of the Python drivers for faults. README.md describes the calls."""

import os
import sys
import threading

LINGER_MS = 20
BATCH_PAUSE_S = 0.05


def respond(*words):
    """Writes the line at once, so that the lines of different threads do not mix."""
    os.write(1, (" ".join(" ".join(words).split()) + "\n").encode())


def serve(new_session):
    """Runs each call in a thread of its own. `new_session(name)` returns an object with a method for each verb."""
    sessions = {}

    def call(name, verb, *arguments):
        try:
            if verb in ("producer", "consumer"):
                sessions[name] = new_session(name)
            session = sessions.pop(name) if verb == "close" else sessions[name]
            respond(name, "ok", *(getattr(session, verb.replace("-", "_"))(*arguments) or ()))
        except Exception as error:
            respond(name, "failed", repr(error))

    respond("ready")
    for line in sys.stdin:
        threading.Thread(target=call, args=line.split(), daemon=True).start()
    os._exit(0)
