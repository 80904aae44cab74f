#pragma once
// Files that hold secrets, and secrets that are typed. All functions wait.

#include <optional>
#include <string>

#include <moldau/runtime/disk.h>

namespace moldau::posix {

/// Closes a directory to users who are neither its owner nor in its group. A directory that belongs to another user, or
/// is shared like /tmp, stays as it is, and this user's entries in it are closed instead. Failures are ignored, because
/// the directory may not exist yet, and some file systems have no modes.
void hide_from_others(const std::string& directory);

/// As runtime::write_atomically(), but only the owner can read the file, from its first byte on.
Result<> write_private(runtime::Disk& disk, const std::string& path, ByteView content);

/// Appends to a file, which is created for its owner and its group. Opens it each time, so that it can be rotated.
Result<> append_private(const std::string& path, ByteView content);

/// Appends by one write, and syncs it. Only the owner can read the file afterwards.
Result<> append_secret(const std::string& path, ByteView content);

/// Reads a file, or a pipe such as /dev/stdin, to its end. Errc::invalid if it is larger than `max_bytes`.
Result<std::string> read_small_file(const std::string& path, std::size_t max_bytes);

/// Asks at the terminal without showing the answer.
std::optional<std::string> ask_secret(const std::string& prompt);

}  // namespace moldau::posix
