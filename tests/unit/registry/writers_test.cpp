// Clients write through three registries while requests and responses are lost or late.

#include <gtest/gtest.h>

#include "memory_registry.h"

namespace moldau::registry {
namespace {

using http::Method;
using runtime::Task;

class Writers {
 public:
    Writers(std::uint64_t seed, bool honours_condition) {
        log_.honours_condition = honours_condition;
        log_.fault_percent = 10;
        static_cast<runtime::ManualRandom&>(shard_.random()) = runtime::ManualRandom(seed);
        for (auto& node : nodes_) node.emplace(shard_, log_);
    }

    /// Returns the violated promises.
    std::vector<std::string> run() {
        for (int round = 0; round < rounds; ++round) {
            running_ = clients;
            for (int client = 0; client < clients; ++client) runtime::spawn(shard_, work(round * clients + client));
            while (running_ > 0) shard_.advance(std::chrono::milliseconds(50));
            // Tombstones stay until the nodes that follow the log have read them.
            shard_.advance(std::chrono::seconds(10));
            log_.compact();
            nodes_[shard_.random().below(nodes_.size())].emplace(shard_, log_);
        }
        expect(schemas_.size() > rounds * clients, "too few writes succeeded");
        return violations_;
    }

 private:
    static constexpr int rounds = 3;
    static constexpr int clients = 6;

    MemoryRegistry& any_node() { return *nodes_[shard_.random().below(nodes_.size())]; }
    void expect(bool condition, std::string violation) {
        if (!condition) violations_.push_back(std::move(violation));
    }

    Task<void> work(int client) {
        const std::string own = fmt::format("/subjects/own-{}", client);
        co_await register_and_read(own, avro_record(fmt::format("Own{}", client)));
        for (int step = 0; step < 3; ++step) {
            const std::string field =
                fmt::format(R"({{"name":"f{}","type":"int","default":0}})", shard_.random().below(40));
            co_await register_and_read("/subjects/shared", avro_record("R", field));
        }
        // No other client deletes it, so a 404 would be the echo of this request's own lost response.
        for (const char* query : {"", "?permanent=true"}) {
            const Reply deleted = co_await any_node().send(Method::remove, own + query);
            expect(deleted.body == "[1]", deleted.body);
        }
        --running_;
    }

    Task<void> register_and_read(std::string subject, std::string schema) {
        const Reply reply = co_await any_node().send(Method::post, subject + "/versions", body_with(schema));
        expect(reply.status == 200, reply.body);
        if (reply.status != 200) co_return;
        expect(schemas_.try_emplace(reply.id(), schema).first->second == schema, "one id for two schemas");
        expect(ids_.try_emplace(schema, reply.id()).first->second == reply.id(), "two ids for one schema");
        const std::string version = fmt::format("{}/versions/{}", subject, reply.number("version"));
        for (auto& node : nodes_)
            for (const std::string& target : {fmt::format("/schemas/ids/{}", reply.id()), version}) {
                const Reply read = co_await node->send(Method::get, target);
                expect(read.status == 500 || read.text("schema") == schema, target + " gives " + read.body);
            }
    }

    MemoryLog log_;
    runtime::ManualShard shard_;
    std::array<std::optional<MemoryRegistry>, 3> nodes_;
    int running_ = 0;
    std::map<std::int64_t, std::string> schemas_;
    std::map<std::string, std::int64_t> ids_;
    std::vector<std::string> violations_;
};

TEST(RegistryWriters, IdsAreUniqueAndResolveOnEveryNode) {
    for (std::uint64_t seed = 1; seed <= 100; ++seed)
        ASSERT_EQ(Writers(seed, true).run(), std::vector<std::string>()) << "seed " << seed;
}

TEST(RegistryWriters, LogThatIgnoresTheConditionGivesAnIdTwice) {
    const std::vector<std::string> violations = Writers(1, false).run();
    EXPECT_GT(std::ranges::count(violations, "one id for two schemas"), 0);
}

}  // namespace
}  // namespace moldau::registry
