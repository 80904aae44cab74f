// The disasters and the second thoughts. After each, the cluster in use must have exactly what its tenant has written.

#include <ranges>

#include <moldau/base/log.h>

#include "tenant.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;
using backup::RestoreOptions;
using runtime::Task;

RestoreOptions for_topic(const std::string& name) {
    return {.topics = {{name, [name](const std::string& topic) { return topic == name; }}}};
}

class Survivor {
 public:
    Survivor(Grounds& grounds, const runtime::World& world) : grounds_(grounds), world_(world) {}

    Task<> run() {
        main_ = co_await open_site();
        for (int count = 0; count < 2; ++count) co_await add_topic();
        for (std::uint64_t steps = random_.between(3, 6); steps > 0; --steps) {
            co_await work(*main_);
            co_await draw_step();
            co_await main_->verify_all();
        }
        co_await lose_cluster();
        co_await main_->verify_all();
        grounds_.is_done = true;
        co_await runtime::sleep_until(world_.shard(0), runtime::never);
    }

 private:
    Task<> draw_step() {
        using Step = Task<> (Survivor::*)();
        constexpr std::array<Step, 8> steps{&Survivor::undo_deletion,  &Survivor::change_mind, &Survivor::try_in_spare,
                                            &Survivor::put_disks_back, &Survivor::start_clone, &Survivor::lose_cluster,
                                            &Survivor::let_clock_jump, &Survivor::add_topic};
        return (this->*steps.at(random_.below(steps.size())))();
    }

    void begin_step(const std::string& step) {
        grounds_.activity = step;
        grounds_.step_began = grounds_.simulation.now();
        log::info("operator: {}", step);
        grounds_.simulation.count("operator: " + step);
    }

    std::string any_topic() {
        const Holdings& holdings = main_->holdings;
        return std::next(holdings.begin(), static_cast<std::ptrdiff_t>(random_.below(holdings.size())))->first;
    }

    Duration short_time() { return random_.duration(1ms, random_.coin() ? 200ms : 1500ms); }

    Task<Tenant*> open_site(const Volumes* volumes = nullptr, bool writes_backups = true) {
        Site* site = nullptr;
        grounds_.simulation.schedule_after({}, EventKind::world, {}, [&] {
            site = &grounds_.add_site();
            if (volumes != nullptr) site->replace_volumes(*volumes);
            if (!writes_backups) site->deployment.set("moldau.remote.backup.interval.ms", 0);
            site->start();
        });
        while (site == nullptr) co_await runtime::sleep_until(world_.shard(0), world_.shard(0).now() + 1ms);
        Tenant* tenant = tenants_.emplace_back(std::make_unique<Tenant>(grounds_, *site, world_, random_)).get();
        co_await tenant->settle();
        co_return tenant;
    }

    static Task<> halt(Tenant& tenant) {
        co_await tenant.act([&tenant] { tenant.site().halt(); });
        tenant.reconnect();
    }

    Task<> add_topic() {
        begin_step("create a topic");
        ++last_id_;
        co_await main_->create(fmt::format("topic{}", last_id_), last_id_);
    }

    Task<> work(Tenant& tenant) {
        for (const std::string& topic : tenant.holdings | std::views::keys) co_await tenant.write(topic);
        co_await tenant.sleep(short_time());
    }

    /// Repeats the command after an interruption or the loss of a node. It must succeed in the end. After a change
    /// of mind it asks which deleted topic of that name is meant.
    Task<RestoreRun> restore(Tenant& tenant, RestoreOptions options) {
        if (random_.chance(300)) {
            static_cast<void>(co_await tenant.restore(options, short_time()));
            SimNode& node = *tenant.site().deployment.nodes()[random_.below(3)];
            if (random_.coin()) co_await tenant.act([&] { tenant.site().faults.kill(node, SimNode::End::power_lost); });
            co_await tenant.settle();
        }
        RestoreRun run = co_await tenant.restore(options);
        if (run.plan && run.failure().contains("restores the deleted topic")) {
            grounds_.simulation.count("restore: the later topic is chosen");
            options.backup = run.plan->name.text();
            run = co_await tenant.restore(options);
        }
        if (run.outcome && !*run.outcome && run.outcome->error().code != client::FailureKind::invalid)
            run = co_await tenant.restore(options);
        grounds_.expect(run.failure().empty(), "the restore fails: " + run.failure());
        co_return run;
    }

    Task<> bring_back(std::string topic, Holding holding) {
        static_cast<void>(co_await restore(*main_, for_topic(topic)));
        main_->holdings[topic] = std::move(holding);
    }

    Task<> undo_deletion() {
        begin_step("undo a deletion");
        co_await main_->await_backup();
        const std::string topic = any_topic();
        const Holding holding = main_->holdings.at(topic);
        co_await main_->remove(topic);
        if (random_.coin()) co_await main_->set_schema(holding.subject, std::nullopt);
        if (random_.coin()) co_await main_->await_backup();
        co_await bring_back(topic, holding);
    }

    /// The first run takes the newest backup, with bad records. The second one asks for an earlier time.
    Task<> change_mind() {
        begin_step("change its mind");
        co_await main_->await_backup();
        const std::string topic = any_topic();
        Holding good = main_->holdings.at(topic);
        RestoreOptions earlier = for_topic(topic);
        earlier.at = grounds_.now();
        co_await main_->sleep(3s);
        co_await main_->write(topic);
        co_await main_->await_backup();
        co_await main_->remove(topic);
        const auto interruption = random_.coin() ? std::optional(short_time()) : std::nullopt;
        static_cast<void>(co_await main_->restore(for_topic(topic), interruption));
        RestoreRun run = co_await main_->restore(earlier);
        if (!run.failure().empty()) {
            grounds_.expect(run.failure().contains("--as NEW_NAME"), "the second restore fails: " + run.failure());
            grounds_.simulation.count("restore: another backup is rejected");
            co_await main_->remove(topic);
            run = co_await restore(*main_, earlier);
        }
        if (!run.plan || !run.plan->topics.contains(topic)) co_return;
        // The backup of that very time may have been thinned out.
        const auto& partitions = run.plan->topics.at(topic).partitions;
        const auto end = static_cast<std::size_t>(partitions.contains(0) ? partitions.at(0).offsets.end.value() : 0);
        grounds_.expect(end <= good.values.size(), "the plan has records after --at");
        good.values.resize(std::min(end, good.values.size()));
        good.committed = no_offset;
        co_await main_->verify(topic, good);
        main_->holdings[topic] = good;
        co_await main_->write(topic);
    }

    Task<> try_in_spare() {
        begin_step("try a restore in a spare");
        co_await main_->await_backup();
        Tenant& spare = *co_await open_site();
        static_cast<void>(co_await restore(spare, {.backup = main_->owner().to_string()}));
        spare.holdings = main_->holdings;
        co_await spare.verify_all();
        co_await work(spare);
        co_await spare.await_backup();
        co_await work(*main_);
        co_await undo_deletion();
        co_await halt(spare);
    }

    Task<Volumes> take_cold_copy() {
        // An earlier copy would write its backups under an owner of its own.
        while (main_->owner() == TopicId()) co_await main_->sleep(100ms);
        Volumes volumes;
        co_await halt(*main_);
        co_await main_->act([&] {
            volumes = main_->site().copy_volumes();
            main_->site().start();
        });
        co_await main_->settle();
        co_return volumes;
    }

    Task<> put_disks_back() {
        begin_step("put old disks back");
        const Holdings copied = main_->holdings;
        const Volumes volumes = co_await take_cold_copy();
        co_await work(*main_);
        co_await main_->await_backup();
        const Holdings later = main_->holdings;
        const TopicId former = main_->owner();
        co_await halt(*main_);
        const auto written = list_objects_of(former);
        co_await main_->act([&] {
            main_->site().replace_volumes(volumes);
            main_->site().start();
        });
        co_await main_->settle();
        main_->holdings = copied;
        if (random_.coin()) co_await work(*main_);
        while (!main_->is_locked_out()) co_await main_->sleep(100ms);
        if (random_.coin()) co_await work(*main_);
        co_await main_->begin_generation();
        for (std::uint64_t count = random_.between(1, 3); count > 0; --count) co_await work(*main_);
        if (random_.coin()) co_await undo_deletion();
        grounds_.expect(list_objects_of(former) == written, "old disks change the backups of their successor");
        if (random_.coin()) co_await verify_generation(former, later);
        co_await perhaps_forget(former);
    }

    /// Leaves out the brokers' markers.
    std::vector<std::string> list_objects_of(TopicId owner) const {
        std::vector<std::string> keys;
        for (const std::string& key : grounds_.store.objects() | std::views::keys)
            if (key.starts_with(backup::owner_folder(owner)) && !key.contains("/brokers/")) keys.push_back(key);
        return keys;
    }

    /// A former generation is restored like a lost cluster.
    Task<> verify_generation(TopicId owner, Holdings expected) {
        begin_step("restore a former generation");
        Tenant& spare = *co_await open_site();
        static_cast<void>(co_await restore(spare, {.backup = owner.to_string()}));
        spare.holdings = std::move(expected);
        co_await spare.verify_all();
        co_await halt(spare);
    }

    Task<> perhaps_forget(TopicId owner) {
        if (random_.coin()) co_await main_->await_backup();
        if (random_.coin()) main_->forget(owner);
    }

    std::size_t count_copies_of(Tenant& clone) const {
        std::size_t count = 0;
        for (const SimNode* node : clone.site().deployment.nodes())
            for (const Incarnation& process : grounds_.store.uploaders() | std::views::values)
                if (process == node->incarnation()) ++count;
        return count;
    }

    /// The clone runs while the original is down, and leaves nothing in the store but its segments.
    Task<> run_unseen_clone() {
        begin_step("run an unseen clone");
        co_await main_->await_backup();
        co_await halt(*main_);
        Volumes volumes;
        co_await main_->act([&] { volumes = main_->site().copy_volumes(); });
        Tenant& clone = *co_await open_site(&volumes, false);
        clone.holdings = main_->holdings;
        for (int round = 0; round < 8 && count_copies_of(clone) == 0; ++round) co_await work(clone);
        grounds_.simulation.count("store: copies of an unseen clone", count_copies_of(clone));
        co_await halt(clone);
        co_await main_->act([&] { main_->site().start(); });
        co_await main_->settle();
        co_await work(*main_);
        co_await undo_deletion();
    }

    Task<> start_clone() {
        if (clone_random_.chance(300)) co_return co_await run_unseen_clone();
        begin_step("start a clone");
        co_await main_->await_backup();
        const Holdings copied = main_->holdings;
        Volumes volumes = co_await take_cold_copy();
        if (random_.coin()) co_await main_->await_backup();
        // Otherwise the original's next backup nearly always comes first.
        const bool is_fresh = clone_random_.coin();
        if (is_fresh) {
            co_await halt(*main_);
            co_await main_->act([&] { volumes = main_->site().copy_volumes(); });
        }
        Tenant& clone = *co_await open_site(&volumes);
        if (is_fresh) {
            co_await main_->act([&] { main_->site().start(); });
            co_await main_->settle();
        }
        clone.holdings = copied;
        const TopicId former = main_->owner();
        while (!clone.is_locked_out() && !main_->is_locked_out() && grounds_.model.violation().empty()) {
            co_await work(clone);
            co_await work(*main_);
        }
        co_await work(clone);
        grounds_.simulation.count("store: copies of a clone", count_copies_of(clone));
        grounds_.expect(!clone.is_locked_out() || !main_->is_locked_out(), "both clusters are locked out");
        // Both go on, and each must get its own records back.
        Tenant& loser = main_->is_locked_out() ? *main_ : clone;
        const bool does_clone_go_on = &loser == main_ || random_.coin();
        if (does_clone_go_on) {
            co_await loser.begin_generation();
            co_await work(clone);
            co_await clone.await_backup();
        }
        co_await work(*main_);
        co_await undo_deletion();
        const TopicId other = clone.owner();
        if (does_clone_go_on) co_await clone.verify_all();
        co_await halt(clone);
        if (!does_clone_go_on) co_return;
        grounds_.expect((other == former) != (main_->owner() == former), "both clusters have one generation");
        if (random_.coin()) co_await verify_generation(other, clone.holdings);
        co_await perhaps_forget(other);
    }

    Task<> let_clock_jump() {
        begin_step("let the clock jump");
        co_await main_->await_backup();
        const std::string topic = any_topic();
        const Holding holding = main_->holdings.at(topic);
        co_await main_->remove(topic);
        for (const auto by : {48h, -48h}) {
            co_await main_->act([&] {
                for (SimNode* node : main_->site().deployment.nodes()) node->clock().jump(by);
            });
            co_await work(*main_);
            co_await main_->sleep(4s);
        }
        co_await main_->await_backup();
        for (const auto& [name, backup] : grounds_.store.backups())
            grounds_.expect(name.time <= grounds_.now() + 60'000 || !grounds_.store.objects().contains(name.key()),
                            fmt::format("the backup {} is dated in the future", name.text()));
        co_await bring_back(topic, holding);
    }

    /// A client of the new cluster has registered a schema, which has got the id of a lost one.
    Task<> meet_taken_id(Tenant& fresh, RestoreOptions options) {
        const std::string topic = any_topic();
        co_await fresh.set_schema("intruder-value", main_->holdings.at(topic).schema_id);
        const RestoreRun run = co_await fresh.restore(std::move(options));
        grounds_.expect(!run.failure().empty() && !fresh.site().image()->find_topic(topic),
                        "a topic returns although its schema's id is taken");
        grounds_.simulation.count("restore: an id is taken");
        co_await fresh.set_schema("intruder-value", std::nullopt);
    }

    /// The copy lacks the last records of the lost cluster, but none of its topics or brokers.
    Task<> start_old_copy(const Volumes& volumes) {
        begin_step("start an old copy of the lost cluster");
        Tenant& copy = *co_await open_site(&volumes);
        for (int round = 0; round < 100 && !copy.is_locked_out(); ++round) co_await copy.sleep(200ms);
        grounds_.expect(copy.is_locked_out(), "an old copy takes over the backups");
        co_await halt(copy);
    }

    Task<> lose_cluster() {
        begin_step("lose the cluster");
        std::optional<Volumes> snapshot;
        if (clone_random_.chance(200)) {
            // An earlier copy would write its backups under an owner of its own.
            while (main_->owner() == TopicId()) co_await main_->sleep(100ms);
            co_await main_->act([&] { snapshot = main_->site().copy_volumes(); });
            co_await work(*main_);
        }
        co_await main_->await_backup();
        const RestoreOptions options{.backup = main_->owner().to_string()};
        co_await halt(*main_);
        if (snapshot) co_await start_old_copy(*snapshot);
        if (random_.chance(400)) co_await lose_during_restore(options);
        Tenant& fresh = *co_await open_site();
        if (random_.chance(300)) co_await meet_taken_id(fresh, options);
        static_cast<void>(co_await restore(fresh, options));
        fresh.holdings = main_->holdings;
        main_ = &fresh;
    }

    /// A restore from the second cluster's backups must fail, or return all that the first one had.
    Task<> lose_during_restore(RestoreOptions options) {
        begin_step("lose the cluster during its restore");
        Tenant& second = *co_await open_site();
        static_cast<void>(co_await second.restore(std::move(options), short_time()));
        co_await second.sleep(random_.duration(1ms, 6s));
        const TopicId owner = second.owner();
        co_await halt(second);
        Tenant& third = *co_await open_site();
        const std::string chosen = random_.coin() ? owner.to_string() : "";
        const RestoreRun run = co_await third.restore({.backup = chosen});
        // A backup from before the restore began has no topics, and its plan says so.
        if (run.failure().empty() && run.plan && !run.plan->topics.empty()) {
            third.holdings = main_->holdings;
            co_await third.verify_all();
        }
        co_await halt(third);
    }

    Grounds& grounds_;
    const runtime::World world_;
    SimRandom random_ = grounds_.simulation.split("operator");
    SimRandom clone_random_ = grounds_.simulation.split("clones");
    std::vector<std::unique_ptr<Tenant>> tenants_;
    Tenant* main_ = nullptr;    ///< of the cluster in use
    std::int32_t last_id_ = 0;  ///< of topics and their schemas
};

}  // namespace

Task<> survive_disasters(Grounds& grounds, runtime::World world) {
    Survivor survivor(grounds, world);
    co_await survivor.run();
}

}  // namespace moldau::sim
