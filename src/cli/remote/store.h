#pragma once
// The store that a node's properties name.

#include <memory>

#include <moldau/backup/restore.h>

#include "commands.h"

namespace moldau::cli {

using backup::StoredSegments;

/// As backup::for_each_in_order(), on several threads.
Result<> for_each_at_once(std::size_t count, const backup::IndexedWork& work);

struct RemoteStore : backup::Store {
    RemoteStore(std::unique_ptr<objects::Store> opened, std::string key_prefix)
        : Store{opened.get(), std::move(key_prefix), for_each_at_once}, owned_(std::move(opened)) {}

 private:
    std::unique_ptr<objects::Store> owned_;
};

Outcome<std::vector<backup::TopicPattern>> stored_topic_patterns(const RemoteCommand& asked);

/// Writes "moldau: <message>" to standard error, and returns the exit code of a failure.
ExitCode report_remote_problem(Terminal& terminal, std::string_view message);

}  // namespace moldau::cli
