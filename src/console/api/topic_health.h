#pragma once
// Assigns the problems that `cluster health` finds in mirrors, remote storage and tables to their topics and
// partitions. It judges nothing itself. Pure.

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <moldau/client/admin/mirrors.h>
#include <moldau/client/admin/remote_logs.h>
#include <moldau/client/admin/tables.h>

namespace moldau::console {

class TopicHealth {
 public:
    TopicHealth(const client::MirrorOverview& mirrors, const client::RemoteOverview& remote,
                const std::vector<client::TableStatus>& tables = {});

    bool is_read_only(const std::string& topic) const { return read_only_.contains(topic); }
    std::vector<const client::Problem*> problems_of(const std::string& topic) const;
    /// Returns the kind of the partition's first problem; `nullopt` if it has none.
    std::optional<std::string_view> kind_of(const client::TopicPartition& partition) const;

 private:
    struct Finding {
        client::Problem problem;
        std::set<std::string> topics{};
        client::TopicPartitionSet partitions{};  ///< empty: all of these topics
    };

    /// A problem that names no partition concerns all `topics`.
    void add(std::vector<client::Problem> problems, const std::set<std::string>& topics);

    std::vector<Finding> findings_;
    std::set<std::string> read_only_;
};

}  // namespace moldau::console
