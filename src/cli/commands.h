#pragma once
// The commands, a file each. Those that talk to brokers are coroutines over an open Session.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/cli/cli.h>
#include <moldau/client/failure.h>
#include <moldau/client/session.h>

#include "advice.h"
#include "plans.h"

namespace moldau::cli {

struct ClientSecurity;

/// What an online command works with. Outlives it.
struct Context {
    Session& session;
    OnlineWorld& world;
    OutputFormat output = OutputFormat::table;
    const ClientSecurity* security = nullptr;  ///< null: the connections have none
    const ConnectOptions* connect = nullptr;
    mutable bool has_reported_failure = false;
    mutable bool has_printed_after_failure = false;  ///< after the last one that was reported

    void print(std::string_view text) const {
        if (!text.empty()) has_printed_after_failure = has_reported_failure;
        // A reader that is gone has no use for what is left; of any other failure run() tells.
        (void)world.terminal.write_output(bytes_of(text));
    }
    template <class... Args>
    void note(fmt::format_string<Args...> format, Args&&... args) const {
        world.terminal.write_error(visible(fmt::format(format, std::forward<Args>(args)...)) + "\n");
    }
    /// Tells of a failure on standard error; returns its exit code.
    ExitCode report(const Failure& failure) const {
        note("moldau: {}", failure.message);
        has_reported_failure = true;
        has_printed_after_failure = false;
        return exit_code_of(failure.code);
    }
    /// Tells of what goes on by itself.
    std::function<void(const std::string&)> notices() const {
        return [this](const std::string& notice) { note("moldau: {}", notice); };
    }
    bool json() const { return output == OutputFormat::json; }
    bool is_kafka_tool() const { return output == OutputFormat::kafka; }
};

using CommandTask = runtime::Task<ExitCode>;

CommandTask topic_create(const Context& context, const TopicCreate& asked);
CommandTask rule_command(const Context& context, const RuleCommand& asked);
CommandTask table_command(const Context& context, const TableCommand& asked);
CommandTask topic_list(const Context& context, const TopicList& asked);
CommandTask topic_describe(const Context& context, const TopicDescribe& asked);
CommandTask topic_alter(const Context& context, const TopicAlter& asked);
CommandTask topic_delete(const Context& context, const TopicDelete& asked);
CommandTask topic_offsets(const Context& context, const TopicOffsets& asked);
CommandTask topic_sizes(const Context& context, const TopicSizes& asked);
CommandTask topic_trim(const Context& context, const TopicTrim& asked);
CommandTask config_describe(const Context& context, const ConfigDescribe& asked);
CommandTask config_alter(const Context& context, const ConfigAlter& asked);
CommandTask cluster_id(const Context& context, const ClusterId& asked);
CommandTask cluster_api_versions(const Context& context, const ClusterApiVersions& asked);
CommandTask cluster_describe(const Context& context, const ClusterDescribe& asked);
CommandTask cluster_health(const Context& context, const ClusterHealth& asked);
CommandTask cluster_add_controller(const Context& context, const AddController& asked);
CommandTask cluster_remove_controller(const Context& context, const RemoveController& asked);
CommandTask cluster_unregister(const Context& context, const UnregisterBroker& asked);
CommandTask cluster_quorum(const Context& context, const ClusterQuorum& asked);
CommandTask cluster_features(const Context& context, const ClusterFeatures& asked);
CommandTask upgrade_features(const Context& context, const UpgradeFeatures& asked);
CommandTask client_list(const Context& context, const ClientList& asked);
CommandTask group_list(const Context& context, const GroupList& asked);
CommandTask group_describe(const Context& context, const GroupDescribe& asked);
CommandTask group_reset(const Context& context, const GroupReset& asked);
CommandTask group_delete(const Context& context, const GroupDelete& asked);
CommandTask group_delete_offsets(const Context& context, const GroupDeleteOffsets& asked);
CommandTask group_redrive(const Context& context, const GroupRedrive& asked);
CommandTask txn_list(const Context& context, const TransactionList& asked);
CommandTask txn_describe(const Context& context, const TransactionDescribe& asked);
CommandTask txn_describe_producers(const Context& context, const TransactionProducers& asked);
CommandTask txn_find_hanging(const Context& context, const TransactionFindHanging& asked);
CommandTask txn_abort(const Context& context, const TransactionAbort& asked);
CommandTask txn_fence(const Context& context, const TransactionFence& asked);
CommandTask produce(const Context& context, const Produce& asked);
CommandTask consume(const Context& context, const Consume& asked);
CommandTask perf(const Context& context, const Perf& asked);

/// A sequence of numbers, or of ids, with commas between.
template <class Range>
std::string joined(const Range& range) {
    return fmt::format("{}", fmt::join(range, ","));
}

}  // namespace moldau::cli
