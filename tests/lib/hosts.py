"""Test hosts on one machine: network namespaces on a bridge, whose links can be cut in one direction.

The process that makes them moves into a namespace of its own first. The machine's own network does not change, and
everything disappears with the processes. Needs root, iproute2 and nftables.
"""

import atexit
import ctypes
import os
import shutil
import subprocess

import processes

CLONE_NEWNET = 0x40000000
SUBNET = "10.79.0"
BRIDGE = 254  # the number of this process as a sender
BRIDGE_ADDRESS = f"{SUBNET}.{BRIDGE}"


class NotPermitted(Exception):
    """This machine does not allow network namespaces, or lacks a program for them."""


def run(*command):
    subprocess.run(command, check=True, timeout=processes.DEADLINE_S)


def _enter_new_network():
    for program in ("ip", "nft", "nsenter", "unshare"):
        if not shutil.which(program):
            raise NotPermitted(f"{program} is not installed; see Debian's packages iproute2, nftables and util-linux")
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise NotPermitted(f"a network namespace: {os.strerror(ctypes.get_errno())}")


class Hosts:
    """`count` hosts with the numbers from 1. This process is on the bridge and reaches all of them, cut or not.

    Requires: no other thread has been started, because only the calling thread and those that it starts move.
    """

    def __init__(self, count):
        _enter_new_network()
        try:
            self._make(count)
        except subprocess.CalledProcessError as error:
            raise NotPermitted(f"links between namespaces: {error}") from error

    def _make(self, count):
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", "bridge", "type", "bridge")
        run("ip", "address", "add", f"{BRIDGE_ADDRESS}/24", "dev", "bridge")
        run("ip", "link", "set", "bridge", "up")
        self._holders = {number: self._add(number) for number in range(1, count + 1)}

    def _add(self, number):
        """Starts a process that keeps the host's namespace until its input ends, at the latest with this process."""
        holder = subprocess.Popen(["unshare", "--net", "cat"], stdin=subprocess.PIPE)
        atexit.register(holder.kill)
        own = os.readlink("/proc/self/ns/net")
        is_inside = lambda: os.readlink(f"/proc/{holder.pid}/ns/net") != own  # noqa: E731
        processes.wait_until(is_inside, "a network namespace")
        inside = ("nsenter", "-t", str(holder.pid), "-n")
        self._connect(number, str(holder.pid))
        run("ip", "link", "set", f"host{number}", "master", "bridge", "up")
        run(*inside, "ip", "link", "set", "lo", "up")
        run(*inside, "ip", "address", "add", f"{self.address(number)}/24", "dev", "eth0")
        run(*inside, "ip", "link", "set", "eth0", "up")
        run(*inside, "nft", "add table inet cuts; add chain inet cuts input { type filter hook input priority 0; }")
        return holder

    def _connect(self, number, pid):
        """Makes the link between `host<number>` here and `eth0` in the namespace of the process `pid`."""
        run("ip", "link", "add", f"host{number}", "type", "veth", "peer", "name", "eth0", "netns", pid)

    def address(self, number):
        return f"{SUBNET}.{number}"

    def prefix(self, number):
        """Returns the words before a command that is to run on this host."""
        return ("nsenter", "-t", str(self._holders[number].pid), "-n")

    def cut(self, sender, receiver):
        """Drops all packets from one host to another, silently. The other direction stays as it is."""
        run(*self.prefix(receiver), "nft", f"add rule inet cuts input ip saddr {self.address(sender)} drop")

    def reject(self, sender, receiver):
        """Resets the connections from one host to another, as a rejecting firewall does. Resets themselves pass."""
        rule = f"ip saddr {self.address(sender)} tcp flags & rst == 0 reject with tcp reset"
        run(*self.prefix(receiver), "nft", f"add rule inet cuts input {rule}")

    def heal(self):
        """Ends all cuts."""
        for number in self._holders:
            run(*self.prefix(number), "nft", "flush chain inet cuts input")
