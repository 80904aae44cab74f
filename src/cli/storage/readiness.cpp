#include "storage/readiness.h"

#include <algorithm>

#include <fmt/ranges.h>

#include <moldau/base/plural.h>
#include <moldau/base/text.h>
#include <moldau/metadata/feature_levels.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/storage/journal_replay.h>
#include <moldau/storage/meta_properties.h>

#include "output/shell_word.h"
#include "storage/format_levels.h"
#include "storage/log_directories.h"
#include "storage/metadata_log.h"
#include "storage/start_rehearsal.h"

namespace moldau::cli {

namespace {

/// A word of a shell's command line.
std::string in_quotes(const std::string& word) {
    return !word.empty() && is_plain_name(word, "_-./:=@+,") ? word : shell_word(word);
}

std::string describe_features(const metadata::Image& image) {
    std::vector<std::string> levels;
    for (const auto& [name, level] : image.features)
        if (name != metadata::metadata_version_feature) levels.push_back(fmt::format("{}={}", name, level));
    return levels.empty() ? "none" : fmt::format("{}", fmt::join(levels, " "));
}

class Check {
 public:
    Check(runtime::Disk& disk, const NodeProperties& node, const std::string& config)
        : disk_(disk), node_(node), config_(config) {}

    Readiness run() && {
        for (const std::string& refusal : node_.refusals) require(refusal);
        const std::string& directory = node_.metadata_dir;
        find("log directory", directory);
        const LogDirectory inspected = inspect(disk_, {directory}).front();
        if (auto misplaced = find_misplaced_metadata_log(inspect(disk_, node_.log_dirs), directory)) {
            require(*std::move(misplaced));
        } else if (!inspected.problem.empty()) {
            require(inspected.problem);
        } else if (inspected.meta) {
            check_formatted(directory);
        } else if (inspected.holds_metadata_log) {
            require(fmt::format("{}/meta.properties is missing, though a node has run there: restore it from a copy",
                                directory));
        } else {
            std::string reason = inspected.exists
                                     ? "the directory is not formatted. If this node has run before, do not format it: "
                                       "mount its volume or, if that is lost, see docs/operating/recovery.md"
                                     : "the directory does not exist; if a volume belongs there, mount it first";
            if (node_.has_other_nodes)
                reason +=
                    ". All nodes get the same cluster id and controllers; 'moldau storage format --help' shows how. "
                    "'moldau cluster id' prints the id of a running cluster";
            require(std::move(reason), {format_command(config_, "", node_)});
        }
        return std::move(result_);
    }

 private:
    void find(std::string_view what, std::string_view value) {
        result_.found.push_back(fmt::format("{:<15}{}", what, value));
    }
    void require(std::string reason, std::vector<std::string> commands = {}) {
        result_.steps.push_back({std::move(reason), std::move(commands)});
    }

    void check_formatted(const std::string& directory) {
        const auto meta = storage::read_meta_properties(disk_, directory);
        if (!meta) return require(meta.error().message);
        const storage::MetaProperties& identity = **meta;
        find("cluster id", identity.cluster_id);
        find("node id", fmt::format("{}", identity.node_id));
        if (identity.node_id != node_.node_id)
            require(
                fmt::format("the directory belongs to node {}, but node.id is {}: set node.id={}, or another log.dirs",
                            identity.node_id, node_.node_id, identity.node_id));
        if (!identity.directory_id)
            require(
                fmt::format("{}/meta.properties has no directory.id: start Apache Kafka 3.7 or later on the directory "
                            "once, which adds it",
                            directory));
        const auto stored = read_stored_metadata(disk_, directory);
        if (!stored) return require(stored.error().message);
        check_metadata(*stored, directory, identity.cluster_id);
        check_voters(stored->voters, identity);
        check_unused(directory);
        for (const std::string& other : node_.log_dirs)
            if (other != directory) check_further(other, identity);
        if (result_.steps.empty() && !is_in_use_) check_start(*stored);
    }

    void check_start(const StoredMetadata& stored) {
        constexpr std::size_t max_listed = 20;
        const Rehearsal start = rehearse_start(disk_, node_, stored);
        for (const std::string& failure : start.failures) require(failure);
        for (std::size_t i = 0; i < std::min(start.offline.size(), max_listed); ++i) require(start.offline[i]);
        if (start.offline.size() > max_listed)
            require(fmt::format(
                "{} offline", counted(start.offline.size() - max_listed, "more partition is", "more partitions are")));
        result_.cut = start.cut;
        result_.has_only_offline_partitions = start.failures.empty() && !start.offline.empty();
        if (start.opened_replicas + start.offline.size() > 0)
            find("replicas", fmt::format("{} open, {} offline", start.opened_replicas, start.offline.size()));
        if (start.lost_replicas > 0)
            find("lost replicas",
                 fmt::format(
                     "{} in a directory that is missing from log.dirs; such replicas are copied from their leaders",
                     start.lost_replicas));
    }

    void check_further(const std::string& directory, const storage::MetaProperties& first) {
        find("log directory", directory);
        const auto meta = storage::read_meta_properties(disk_, directory);
        if (!meta) return require(meta.error().message);
        if (!*meta)
            return require(fmt::format("{} is not formatted; if a volume belongs there, mount it first", directory),
                           {format_command(config_, first.cluster_id, node_, true)});
        if ((*meta)->cluster_id != first.cluster_id || (*meta)->node_id != first.node_id)
            return require(fmt::format("{} belongs to node {} of cluster {}: correct log.dirs", directory,
                                       (*meta)->node_id, (*meta)->cluster_id));
        if ((*meta)->directory_id == first.directory_id)
            return require(fmt::format("{} has the directory.id of {}: take the copy out of log.dirs", directory,
                                       node_.metadata_dir));
        check_unused(directory);
    }

    /// Creates no lock file where there is none.
    void check_unused(const std::string& directory) {
        auto lock = disk_.exists(runtime::join_path(directory, ".lock")).value_or(false)
                        ? disk_.lock(directory)
                        : Result<std::unique_ptr<runtime::DirectoryLock>>();
        if (lock) {
            locks_.push_back(*std::move(lock));
            check_journal(directory);
        } else if (lock.error().code == Errc::exists) {
            is_in_use_ = true;
            find("in use", "a broker runs on it now; stop it before another one starts, and to check the partitions");
        } else {
            require(
                fmt::format("{}; the directory must belong to the user that runs the broker", lock.error().message));
        }
    }

    void check_journal(const std::string& directory) {
        const auto journal = storage::inspect_journal(disk_, directory);
        if (!journal) return require(journal.error().message);
        if (!journal->damage.empty()) find("journal", journal->damage);
        if (journal->missing_bytes == 0) return;
        find("journal", fmt::format("the segments lack records after a power cut ({} bytes to restore): start and stop "
                                    "this version once before Apache Kafka or an older Moldau opens the directory",
                                    journal->missing_bytes));
    }

    void check_metadata(const StoredMetadata& stored, const std::string& directory, const std::string& cluster_id) {
        const metadata::Image& image = stored.image;
        std::string version = name_of_metadata_version(image.metadata_version());
        if (stored.formatted_with != 0)
            version += fmt::format(", formatted with {}", name_of_metadata_version(stored.formatted_with));
        find("metadata", version);
        find("features", describe_features(image));
        std::size_t partitions = 0;
        for (const auto& [id, topic] : image.topics_by_id) partitions += topic->partitions.size();
        std::string topics = "none";
        if (!stored.has_run) topics += ", since no broker has run on it";
        if (partitions > 0)
            topics = fmt::format("{} with {}", image.topics_by_id.size(), counted(partitions, "partition"));
        find("topics", topics);
        if (!image.acls.empty())
            find("ACLs", fmt::format("{}, which are enforced if authorizer.class.name is set", image.acls.size()));
        const auto is_read_only = [](const auto& each) { return metadata::is_read_only(each.second.state); };
        if (const auto copies = std::ranges::count_if(metadata::mirror_topics_of(image), is_read_only); copies > 0)
            find("mirrors", fmt::format("{} read-only: promote all mirrored topics before Apache Kafka or an older "
                                        "Moldau opens the directory",
                                        counted(copies, "topic is", "topics are")));
        check_features(stored, directory, cluster_id);
        if (const auto checked = metadata::check_tiered_replicas(image, node_.node_id, node_.file); !checked)
            require(checked.error().message);
    }

    void check_voters(const raft::VoterSet& voters, const storage::MetaProperties& identity) {
        if (!node_.is_controller || node_.has_static_voters) return;
        if (voters.empty()) {
            if (!node_.has_other_nodes)
                require(
                    "the directory names no controllers, and controller.quorum.bootstrap.servers names no other node: "
                    "list the controllers of the cluster there, or format the directory again with --standalone");
            return;
        }
        find("controllers", fmt::format("{}", fmt::join(voters.ids(), ", ")));
        const raft::Voter* self = voters.find(identity.node_id);
        if (self == nullptr || !identity.directory_id || voters.contains({identity.node_id, *identity.directory_id}))
            return;
        require(
            fmt::format("the quorum knows node {0} by directory.id={1}, but meta.properties has {2}: restore "
                        "meta.properties from a copy. If the old directory is lost, remove its voter on another node "
                        "with 'moldau cluster quorum remove-controller {0}', then add this one",
                        identity.node_id, self->key.directory_id, *identity.directory_id));
    }

    void check_features(const StoredMetadata& stored, const std::string& directory, const std::string& cluster_id) {
        const auto checked = metadata::check_finalized_features(stored.image);
        if (checked) return;
        const std::string server = node_.bootstrap_server.empty() ? "localhost:9092" : node_.bootstrap_server;
        std::string downgrade = metadata::downgrade_command(stored.image, server);
        if (downgrade.empty()) return require(checked.error().message);
        if (stored.has_run)
            return require(
                "features are in use that do not work here yet. While Apache Kafka runs on the directory, run this, "
                "then "
                "stop Apache Kafka:",
                {std::move(downgrade)});
        require(
            "the directory is formatted with features that do not work here yet. It holds no data; format it again:",
            {fmt::format("rm {}", in_quotes(directory + "/meta.properties")),
             format_command(config_, cluster_id, node_)});
    }

    runtime::Disk& disk_;
    const NodeProperties& node_;
    const std::string& config_;
    std::vector<std::unique_ptr<runtime::DirectoryLock>> locks_;
    bool is_in_use_ = false;
    Readiness result_;
};

}  // namespace

Readiness check_readiness(runtime::Disk& disk, const NodeProperties& node, const std::string& config) {
    return Check(disk, node, config).run();
}

std::string format_command(const std::string& config, const std::string& cluster_id, const NodeProperties& node,
                           bool adds_directory) {
    std::string id = in_quotes(cluster_id);
    if (cluster_id.empty()) id = node.has_other_nodes ? "$CLUSTER_ID" : "$(moldau storage random-uuid)";
    std::string_view voters;
    if (node.is_controller && !node.has_static_voters)
        voters = node.has_other_nodes ? " --initial-controllers $CONTROLLERS" : " --standalone";
    if (adds_directory) voters = " --ignore-formatted";
    return fmt::format("moldau storage format --config {} --cluster-id {}{}", in_quotes(config), id, voters);
}

}  // namespace moldau::cli
