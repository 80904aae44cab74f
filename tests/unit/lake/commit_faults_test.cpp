// Commits are lost, delayed and repeated while two writers compete.

#include "table_fixture.h"

namespace moldau::lake {
namespace {

class FaultyCatalog final : public Catalog {
 public:
    enum class Fault : std::uint8_t { none, lose_request, lose_response, delay, repeat, lose_update };

    explicit FaultyCatalog(TableWorld& world) : world_(world) {}

    std::string name() const override { return "faulty"; }
    Result<LoadedTable> load(const std::string& table) override {
        if (loses_load()) return fail(Errc::io, "no response");
        Result<LoadedTable> loaded = world_.catalog->load(table);
        if (loaded && next_files) loaded->files = std::exchange(next_files, nullptr);
        return loaded;
    }
    Result<LoadedTable> create(const std::string& table, const std::string& request) override {
        return world_.catalog->create(table, request);
    }

    Result<std::string> commit(const std::string& table, const std::string& request) override {
        const Fault fault = next_fault();
        if (fault == Fault::delay || fault == Fault::repeat) delayed.push_back(request);
        if (fault == Fault::delay || fault == Fault::lose_request) return fail(Errc::timed_out, "no response");
        Result<std::string> response = world_.catalog->commit(table, request);
        if (fault == Fault::lose_response) return fail(Errc::timed_out, "no response");
        if (fault == Fault::lose_update && response)
            EXPECT_TRUE(world_.disk.remove(fmt::format("{}/v{}.metadata.json", TableWorld::folder, world_.version())));
        // A proxy sends it twice, and passes on the second response.
        return fault == Fault::repeat ? world_.catalog->commit(table, request) : response;
    }

    void deliver_one() {
        if (delayed.empty()) return;
        std::swap(delayed[world_.dice() % delayed.size()], delayed.back());
        static_cast<void>(world_.catalog->commit("t", delayed.back()));
        delayed.pop_back();
    }

    std::function<Fault()> next_fault = [] { return Fault::none; };
    std::function<bool()> loses_load = [] { return false; };
    std::shared_ptr<Files> next_files;  ///< for one load
    std::vector<std::string> delayed;

 private:
    TableWorld& world_;
};

using Fault = FaultyCatalog::Fault;

class CommitFaultTest : public TableTest {
 protected:
    FaultyCatalog faulty{*this};
    std::unique_ptr<TableWriter> writer = open(faulty).value();
};

TEST_F(CommitFaultTest, LostResponseCountsAsCommitted) {
    faulty.next_fault = [] { return Fault::lose_response; };
    EXPECT_TRUE(writer->add_columns({{"a"}}));
    EXPECT_EQ(writer->commit(fill(*writer, 3).value()).value().outcome, Outcome::committed);
    EXPECT_EQ(expect_exact(), 3);
    EXPECT_EQ(metadata().snapshots.size(), 1U);
}

TEST_F(CommitFaultTest, FailedManifestIsUploadedWithTheKeyOfTheNextLoad) {
    class ExpiringFiles final : public Files {
     public:
        explicit ExpiringFiles(Files& files) : files_(files) {}
        Result<> put(const std::string& location, ByteView content) override {
            return location.ends_with(".avro") ? fail(Errc::denied, "the key has expired")
                                               : files_.put(location, content);
        }
        Result<Bytes> get(const std::string& location) override { return files_.get(location); }
        Result<> remove(const std::string& location) override { return files_.remove(location); }

     private:
        Files& files_;
    };
    faulty.next_files = std::make_shared<ExpiringFiles>(*files);
    writer = open(faulty).value();
    const Progress next = fill(*writer, 3).value();
    EXPECT_EQ(writer->commit(next).error().code, Errc::denied);
    EXPECT_EQ(writer->commit(next).value().outcome, Outcome::committed);
    EXPECT_EQ(expect_exact(), 3);
}

TEST_F(CommitFaultTest, OvertakenWriterLearnsTheOffsets) {
    const Progress next = fill(*writer, 3).value();
    ASSERT_TRUE(run_round(5));
    EXPECT_TRUE(writer->add_columns({{"a"}}));
    EXPECT_EQ(writer->commit(next).value().outcome, Outcome::overtaken);
    EXPECT_EQ(end_of(writer->progress()), 5);
    EXPECT_EQ(expect_exact(), 5);
}

TEST_F(CommitFaultTest, LongOutageUploadsNothingMoreAndExpires) {
    faulty.next_fault = [] { return Fault::delay; };
    const Progress next = fill(*writer, 3).value();
    ASSERT_FALSE(writer->commit(next));
    const std::size_t writes = disk.writes;
    for (int round = 0; round < 12; ++round) {
        now = now + 300'000;
        faulty.loses_load = [round] { return round % 2 == 1; };
        ASSERT_FALSE(writer->commit(next));
    }
    EXPECT_EQ(disk.writes, writes);
    now = now + 1;
    EXPECT_EQ(writer->commit(next).value().outcome, Outcome::expired);
    faulty.loses_load = [] { return false; };
    faulty.next_fault = [] { return Fault::none; };
    EXPECT_EQ(writer->commit(next).value().outcome, Outcome::expired);
    EXPECT_EQ(expect_exact(), 0);
}

TEST_F(CommitFaultTest, SchemaThatTheCatalogLostExpiresTheFiles) {
    faulty.next_fault = [] { return Fault::lose_update; };
    const auto columns = writer->add_columns({{"ours"}}).value();
    faulty.next_fault = [] { return Fault::none; };
    ASSERT_TRUE(open().value()->add_columns({{"theirs"}}));  // gets the same ids
    ASSERT_TRUE(writer->add_row({0, Offset(0), now}, *columns, {{"x"}}, false));
    EXPECT_EQ(writer->commit({{{0, Offset(1)}}}).value().outcome, Outcome::expired);
    EXPECT_EQ(expect_exact(), 0);
}

/// Runs the rounds of one broker, a step at a time.
class Competitor {
 public:
    Competitor(TableWorld& world, Catalog& catalog) : world_(world), catalog_(catalog) {}

    void step() {
        if (std::exchange(is_running_, true)) return;
        writer_ == nullptr ? begin_round() : end_round();
        is_running_ = false;
    }

    std::int64_t seen_end = 0;

 private:
    void begin_round() {
        auto opened = world_.open(catalog_);
        if (!opened) return;
        writer_ = std::move(*opened);
        next_ = world_.fill(*writer_, static_cast<std::int64_t>(1 + world_.dice() % 5)).value();
        if (world_.dice() % 20 == 0) static_cast<void>(writer_->add_columns({{fmt::format("c{}", world_.dice() % 4)}}));
    }

    void end_round() {
        const Result<Commit> commit = writer_->commit(next_);
        if (commit && commit->outcome == Outcome::committed) EXPECT_EQ(writer_->progress(), next_);
        seen_end = std::max(seen_end, TableWorld::end_of(writer_->progress()));
        if (commit || world_.dice() % 4 == 0) writer_.reset();
    }

    TableWorld& world_;
    Catalog& catalog_;
    std::unique_ptr<TableWriter> writer_;
    Progress next_;
    bool is_running_ = false;
};

TEST(CommitFaults, TwoWritersCommitEachOffsetOnce) {
    for (std::uint64_t seed = 0; seed < 6; ++seed) {
        SCOPED_TRACE(seed);
        TableWorld world(seed);
        ASSERT_TRUE(world.open());
        world.set_property("history.expire.max-snapshot-age-ms", "600000");
        world.set_property("write.metadata.previous-versions-max", "2");
        FaultyCatalog faulty(world);
        Competitor brokers[] = {{world, faulty}, {world, faulty}};
        const auto act = [&] {
            world.now = world.now + (world.dice() % 60 == 0 ? 4'000'000 : 20'000);
            world.dice() % 3 == 0 ? faulty.deliver_one() : brokers[world.dice() % 2].step();
        };
        faulty.loses_load = [&] {
            if (world.dice() % 4 == 0) act();
            return world.dice() % 8 == 0;
        };
        faulty.next_fault = [&] {
            if (world.dice() % 4 == 0) act();
            return world.dice() % 2 == 0 ? Fault::none : static_cast<Fault>(1 + world.dice() % 4);
        };
        for (int step = 0; step < 700; ++step) act();
        while (!faulty.delayed.empty()) faulty.deliver_one();
        EXPECT_GE(world.expect_exact(), std::max(brokers[0].seen_end, brokers[1].seen_end));
        EXPECT_GT(world.manifests().at(0).existing.files, 0);  // a merge took part
    }
}

}  // namespace
}  // namespace moldau::lake
