"""A file system on a loop device, which can fail, lose its power, hang and fill up. Needs root.

It is ext4, or XFS with MOLDAU_FILE_SYSTEM=xfs, which needs xfsprogs. Both take the same ioctl.
"""

import errno
import fcntl
import os
import struct
import subprocess

import processes

EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2
BLOCK_BYTES = 4096


def _run(*command):
    subprocess.run(command, check=True, capture_output=True, timeout=processes.DEADLINE_S)


class Ext4Disk:
    """Keeps its image and its mount point in `directory`."""

    def __init__(self, directory):
        self.image, self.mount = directory / "image", directory / "mount"
        self.mount.mkdir(parents=True)
        self._filler = self.mount / "filler"

    def insert_new(self, size_bytes=512 << 20):
        self.image.unlink(missing_ok=True)
        with self.image.open("wb") as file:
            file.truncate(size_bytes)
        if os.environ.get("MOLDAU_FILE_SYSTEM") == "xfs":
            _run("mkfs.xfs", "-q", self.image)
        else:
            _run("mkfs.ext4", "-q", "-b", str(BLOCK_BYTES), "-m", "0", self.image)
        _run("mount", "-o", "loop", self.image, self.mount)

    def fail(self):
        """Drops everything that was not synced. All later calls end with EIO."""
        descriptor = os.open(self._mounted(), os.O_RDONLY)
        try:
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        finally:
            os.close(descriptor)

    def mount_again(self):
        """After `fail`, shows the files that a power cut would have left. Requires: no file is open."""
        _run("umount", self._mounted())
        _run("mount", "-o", "loop", self.image, self.mount)

    def freeze(self):
        """Makes all writes hang until `thaw`. A process that hangs there cannot be killed."""
        _run("fsfreeze", "--freeze", self._mounted())

    def thaw(self):
        """Does nothing if the disk is not frozen."""
        if self._is_mounted():
            subprocess.run(["fsfreeze", "--unfreeze", self.mount], capture_output=True, timeout=processes.DEADLINE_S)

    def fill(self):
        """Takes all free space until `free`."""
        step = 64 << 20
        with (self._mounted() / self._filler.name).open("ab") as file:
            while step >= BLOCK_BYTES:
                try:
                    os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, step)
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise
                    step //= 2

    def free(self):
        self._filler.unlink()
        # ext4 reuses blocks only after their release is in its journal.
        descriptor = os.open(self.mount, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)

    def remove(self):
        if self._is_mounted():
            _run("umount", "-l", self.mount)

    def _is_mounted(self):
        """A failed XFS rejects even stat."""
        try:
            self.mount.stat()
        except OSError as error:
            return error.errno == errno.EIO
        return os.path.ismount(self.mount)

    def _mounted(self):
        """Returns the mount point. Without the check, a fault would hit the file system that holds the path."""
        if not self._is_mounted():
            raise RuntimeError(f"{self.mount} is not mounted")
        return self.mount
