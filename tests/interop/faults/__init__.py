"""Real clients under faults. README.md in this folder describes the test."""
