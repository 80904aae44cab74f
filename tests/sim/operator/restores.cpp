// How the operator restores, and what it expects of the result.

#include <moldau/base/log.h>
#include <moldau/client/group_client.h>

#include "desk.h"

namespace moldau::sim {

using namespace std::chrono_literals;
using backup::RestoredTopic;
using backup::RestorePlan;
using client::Outcome;
using runtime::Task;
using tiering::OffsetRange;

namespace {

constexpr int max_attempts = 4;

struct Attempt {
    std::optional<RestorePlan> plan{};
    std::optional<Outcome<>> outcome{};  ///< `nullopt` while it runs, and after an interruption

    bool is_executed() const { return plan && plan->losses.empty(); }
    bool has_succeeded() const { return is_executed() && outcome && outcome->has_value(); }
};

Task<> run_command(Stage& stage, runtime::World world, backup::RestoreOptions options, Attempt& attempt) {
    StageClient client(stage, world);
    const std::shared_ptr<StoreAccess> objects = stage.store.connect(stage.restorer.incarnation());
    const backup::Store store{objects.get(), ""};
    const backup::RestoreContext context{client.session, world.disk, store, [](const std::string&) {}};
    Outcome<RestorePlan> plan = co_await backup::plan_restore(context, options);
    Outcome<> outcome = plan ? Outcome<>() : std::unexpected(plan.error());
    if (plan) attempt.plan = std::move(*plan);
    backup::RestoreProgress progress;
    if (attempt.is_executed()) outcome = co_await backup::execute_restore(context, options, *attempt.plan, progress);
    attempt.outcome = std::move(outcome);
    co_await runtime::sleep_until(world.shard(0), runtime::never);
}

OffsetRange offsets_of(const RestoredTopic& topic, std::int32_t index) {
    return topic.partitions.contains(index) ? topic.partitions.at(index).offsets : OffsetRange();
}

/// Returns a text that is equal for plans with equal results.
std::string summary_of(const RestorePlan& plan) {
    std::string text = plan.name.text();
    for (const auto& [name, topic] : plan.topics)
        for (const auto& [index, each] : topic.partitions)
            text += fmt::format(", {}-{} from {} to {}", name, index, each.offsets.start, each.offsets.end);
    return text;
}

class Restore {
 public:
    Restore(Stage& stage, Desk& desk, SimRandom& random, backup::RestoreOptions options)
        : stage_(stage), desk_(desk), random_(random), options_(std::move(options)) {}

    Task<> run() {
        options_.wait = 20s;
        for (int number = 1; number <= max_attempts; ++number) {
            const bool is_interrupted = number <= 2 && random_.chance(300);
            co_await try_once(is_interrupted);
            co_await desk_.settle();
            if (attempt_.has_succeeded() || !prepare_repetition()) break;
            if (number > 1) co_await desk_.await([this] { return stage_.store.is_failing() ? "the store fails" : ""; });
        }
        // A repetition also names the records that retention has deleted since the topic was opened.
        const auto is_expected = [this](const std::string& problem) {
            return problem.contains("was restored before") ||
                   (problem.contains("only later backups have it") && are_later_backups_incomplete());
        };
        const bool has_ended = attempt_.has_succeeded() && std::ranges::all_of(attempt_.plan->problems, is_expected);
        const bool is_clean = has_ended && (attempt_.plan->problems.empty() || plans_.size() == 1);
        stage_.simulation.count(!is_clean            ? "restore: not done"
                                : plans_.size() == 1 ? "restore: done"
                                                     : "restore: done after another plan");
        if (is_clean) {
            co_await check_topics();
        } else if (!has_ended && must_succeed()) {
            stage_.expect("the restore fails: " + describe_failure());
        }
        for (const std::string& name : names_)
            if (stage_.ledger.find(name) == nullptr) co_await desk_.delete_topic(name);
    }

 private:
    Task<> try_once(bool is_interrupted) {
        attempt_ = {};
        desk_.strike({}, [this] {
            stage_.restorer.start([this](const runtime::World& world) {
                runtime::spawn(world.shard(0), run_command(stage_, world, options_, attempt_));
                return nullptr;
            });
        });
        if (is_interrupted) {
            const auto longest = random_.coin() ? 100ms : 800ms;
            co_await desk_.sleep(random_.duration(1ms, longest));
        } else {
            co_await desk_.await([this] { return attempt_.outcome ? "" : "the command runs"; });
        }
        desk_.strike({}, [this] { stage_.restorer.stop(); });
        co_await desk_.sleep(1ms);
        stage_.simulation.count("restore: interrupted", attempt_.outcome ? 0 : 1);
        log::info("operator: the restore of {} ends: {}", attempt_.plan ? summary_of(*attempt_.plan) : "nothing",
                  describe_failure());
        if (!attempt_.plan) co_return;
        stage_.ledger.age(stage_.now());
        stage_.expect(check_plan(stage_.ledger, chosen_backup(), *attempt_.plan, options_.gap_rule));
        if (!attempt_.is_executed()) co_return;
        plans_.insert(summary_of(*attempt_.plan));
        for (const auto& [name, topic] : attempt_.plan->topics) names_.insert(name);
    }

    /// Returns false if the operator gives up.
    bool prepare_repetition() {
        if (!attempt_.plan && describe_failure().contains("was restored before")) return false;
        if (!attempt_.plan || attempt_.plan->losses.empty())
            return attempt_.plan || !plans_.empty() || options_.topics.empty() || !attempt_.outcome;
        stage_.simulation.count("restore: losses");
        if (random_.coin()) options_.gap_rule = backup::GapRule::begin_after_last;
        options_.accepts_loss = options_.topics.empty() || random_.coin();
        return true;
    }

    std::string describe_failure() const {
        if (!attempt_.outcome) return "it is interrupted";
        if (!attempt_.outcome->has_value()) return attempt_.outcome->error().message;
        if (!attempt_.plan->losses.empty()) return attempt_.plan->losses.front();
        return attempt_.plan->problems.empty() ? "done" : attempt_.plan->problems.front();
    }

    /// Requires: the attempt has a plan.
    WrittenBackup chosen_backup() const {
        const auto found = stage_.store.backups().find(attempt_.plan->name);
        if (found != stage_.store.backups().end()) return found->second;
        return {attempt_.plan->backup, stage_.now(), Timestamp(0)};
    }

    /// A restore takes the newest complete backup, which may be older than a topic. Requires: the attempt has a plan.
    bool are_later_backups_incomplete() const {
        const backup::BackupName& chosen = attempt_.plan->name;
        return std::ranges::none_of(stage_.store.backups(), [&chosen](const auto& each) {
            return each.first.owner == chosen.owner && each.first > chosen && each.second.content.is_complete();
        });
    }

    bool must_succeed() const {
        if (options_.topics.empty()) return true;
        if (!attempt_.is_executed() || attempt_.has_succeeded() || plans_.size() > 1) return false;
        return std::ranges::all_of(attempt_.plan->topics, [this](const auto& each) {
            const auto source = stage_.ledger.topics.find(each.second.source_id);
            return source != stage_.ledger.topics.end() && is_protected(stage_.ledger, chosen_backup(), source->second);
        });
    }

    Task<> check_topics() {
        const WrittenBackup backup = chosen_backup();
        client::PartitionOffsets offsets;
        co_await desk_.insist([&] { return fetch_offsets(offsets); });
        co_await desk_.settle();
        for (const auto& [name, restored] : attempt_.plan->topics) {
            const auto source = stage_.ledger.topics.find(restored.source_id);
            if (stage_.ledger.find(name) != nullptr || source == stage_.ledger.topics.end()) continue;
            if (!desk_.image()->find_topic(name)) co_return stage_.expect("the restore has not created " + name);
            TopicLedger& topic = desk_.enter(name, began_);
            topic.takes_transactions = source->second.takes_transactions;
            desk_.take_changes(topic);
            for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
                const OffsetRange range = offsets_of(restored, index);
                PartitionLedger& partition = topic.partition(index);
                partition =
                    restored_partition(backup, source->second, index, range, plans_.size() == 1, stage_.now() - 1);
                stage_.simulation.count("restore: offsets", static_cast<std::uint64_t>(range.end - range.start));
                const Offset promised = group_offset_in(backup.content, restored.source, index);
                if (promised == no_offset || plans_.size() > 1 || has_unset_offsets()) continue;
                const Offset offset = offsets.contains({name, index}) ? offsets.at({name, index}) : no_offset;
                if (offset != std::clamp(promised, range.start, range.end))
                    stage_.expect(fmt::format("the group is at {} in the restored {}-{}, and at {} in the backup",
                                              offset, name, index, promised));
                partition.commits.push_back({offset, Timestamp(0), stage_.now()});
            }
        }
        for (const std::string& name : names_)
            if (TopicLedger* topic = stage_.ledger.find(name)) co_await desk_.verify(*topic);
    }

    bool has_unset_offsets() const {
        return std::ranges::any_of(attempt_.plan->notes,
                                   [](const std::string& note) { return note.contains("are not set"); });
    }

    Task<Outcome<>> fetch_offsets(client::PartitionOffsets& offsets) {
        client::GroupClient groups(desk_.session(), [](const std::string&) {});
        CLI_CO_TRY(committed, co_await groups.committed(ledger_group));
        offsets = std::move(committed);
        co_return Outcome<>();
    }

    Stage& stage_;
    Desk& desk_;
    SimRandom& random_;
    backup::RestoreOptions options_;
    const Timestamp began_ = stage_.now();
    Attempt attempt_;
    std::set<std::string> plans_;  ///< the summaries of those that were executed
    std::set<std::string> names_;  ///< of their topics
};

}  // namespace

Task<> restore_and_check(Stage& stage, Desk& desk, SimRandom& random, backup::RestoreOptions options) {
    Restore restore(stage, desk, random, std::move(options));
    co_await restore.run();
}

}  // namespace moldau::sim
