"""A real Kafka-compatible cluster for tests. With pytest, use the fixtures `moldau` and `moldau_cluster`."""

from moldau._sandbox import Node, Sandbox, SandboxError, Security, User

__all__ = ["Node", "Sandbox", "SandboxError", "Security", "User"]
