// What a node makes of the directory that it finds at its start.

#include <array>
#include <fstream>
#include <iterator>
#include <set>

#include <moldau/protocol/batch_builder.h>
#include <moldau/raft/format.h>

#include "controller/metadata_records.h"
#include "life_machine.h"
#include "lifecycle/registrations.h"

namespace moldau::node {
namespace {

TEST(Registration, AnnouncesTheFeaturesThatRelease06Checks) {
    std::set<std::string> names;
    const protocol::ControllerRegistrationRequest request = controller_registration(NodeOptions(), Uuid());
    for (const auto& feature : request.features) names.insert(feature.name.str());
    for (const char* name : {"moldau.mirror", "moldau.mirror.checks", "moldau.teams", "moldau.protection",
                             "moldau.tables.hold", "moldau.tables.options"})
        EXPECT_TRUE(names.contains(name)) << name;
}

/// Flips a bit of the record that made `topic`.
void damage(runtime::MemoryDisk& disk, std::string_view topic) {
    Bytes& content = disk.content(metadata_log);
    const std::size_t at = text_of(content).find(topic);
    ASSERT_NE(at, std::string_view::npos);
    content[at] ^= 1;
}

void expect_refused(runtime::MemoryDisk& disk, int starts) {
    const Bytes before = disk.content(metadata_log);
    for (int i = 0; i < starts; ++i) {
        Machine machine(disk);
        const auto started = machine.start();
        ASSERT_FALSE(started) << "start " << i;
        EXPECT_EQ(started.error().code, Errc::corrupt) << started.error().message;
        EXPECT_NE(started.error().message.find(metadata_log), std::string::npos) << started.error().message;
        EXPECT_FALSE(machine.stop());
        EXPECT_EQ(disk.content(metadata_log), before);
    }
}

TEST(Life, AfterACrashTopicsAreThere) {
    runtime::MemoryDisk disk;
    ASSERT_NO_FATAL_FAILURE(die_with({"first", "second"}, disk));
    Machine machine(disk);
    ASSERT_TRUE(machine.start());
    EXPECT_NE(machine.image().find_topic("first"), nullptr);
    EXPECT_NE(machine.image().find_topic("second"), nullptr);
}

TEST(Life, AfterACrashDamageToWhatWasDurableKeepsTheNodeFromStarting) {
    runtime::MemoryDisk disk;
    ASSERT_NO_FATAL_FAILURE(die_with({"first", "second"}, disk));
    damage(disk, "first");
    expect_refused(disk, 2);
}

TEST(Life, DamageAfterACleanStopIsNoCrashAtTheSecondStartEither) {
    runtime::MemoryDisk disk;
    {
        Machine machine(disk);
        ASSERT_TRUE(machine.start());
        ASSERT_TRUE(machine.create_topic("first"));
        ASSERT_TRUE(machine.stop());
    }
    ASSERT_TRUE(disk.has(clean_marker));
    damage(disk, "first");
    expect_refused(disk, 2);
    EXPECT_TRUE(disk.has(clean_marker));
}

TEST(Life, AMissingMetadataLogKeepsTheNodeFromStarting) {
    runtime::MemoryDisk disk;
    ASSERT_NO_FATAL_FAILURE(die_with({"first"}, disk));
    ASSERT_TRUE(disk.remove(metadata_log));
    Machine machine(disk);
    const auto started = machine.start();
    ASSERT_FALSE(started);
    EXPECT_EQ(started.error().code, Errc::corrupt) << started.error().message;
}

TEST(Life, ATornTailIsCut) {
    runtime::MemoryDisk disk;
    ASSERT_NO_FATAL_FAILURE(die_with({"first"}, disk));
    Bytes& content = disk.content(metadata_log);
    content.insert(content.end(), 70, 0x55);  // a batch that did not reach the disk whole
    Machine machine(disk);
    ASSERT_TRUE(machine.start());
    EXPECT_NE(machine.image().find_topic("first"), nullptr);
    EXPECT_TRUE(machine.stop());
}

TEST(Life, ADirectoryThatKafkaUsedLastIsOpenedByKafkasRule) {
    runtime::MemoryDisk disk;
    ASSERT_NO_FATAL_FAILURE(die_with({"first", "second"}, disk));
    // As Kafka writes it, which names no metadata log.
    ASSERT_TRUE(runtime::write_atomically(disk, "/data/replication-offset-checkpoint",
                                          bytes_of("0\n2\nfirst 0 0\nsecond 0 0\n")));
    damage(disk, "second");
    Machine machine(disk);
    ASSERT_TRUE(machine.start());
    EXPECT_NE(machine.image().find_topic("first"), nullptr);
    EXPECT_EQ(machine.image().find_topic("second"), nullptr);
}

raft::Voter voter(int id) {
    return {.key = {NodeId(id), Uuid::from_halves(1, 1 + static_cast<std::uint64_t>(id))},
            .endpoints = {{"CONTROLLER", "localhost", 9093}}};
}

/// As earlier releases formatted it, with the metadata.version of their time.
void format(runtime::MemoryDisk& disk, std::int16_t metadata_version, std::vector<raft::Voter> voters = {voter(1)}) {
    const raft::FormatOptions options{
        .cluster_id = "4L6g3nShT-eMCtK--X86sw",
        .node_id = NodeId(1),
        .directory_id = voter(1).key.directory_id,
        .voters = raft::VoterSet(std::move(voters)),
        .bootstrap_records = encode_records(metadata::bootstrap_records(metadata_version)),
        .now = Timestamp(1)};
    ASSERT_TRUE(disk.create_directories("/data"));
    for (const raft::FileToWrite& file : raft::format_plan(options))
        ASSERT_TRUE(runtime::write_below(disk, "/data", file.path, file.content));
}

TEST(Life, AClusterOfAnEarlierMetadataVersionIsRaised) {
    runtime::MemoryDisk disk;
    ASSERT_NO_FATAL_FAILURE(format(disk, 30));
    for (const std::int16_t found : {30, 33}) {
        Machine machine(disk);
        ASSERT_TRUE(machine.start());
        EXPECT_EQ(machine.image().metadata_version(), found);
        protocol::UpdateFeaturesRequest request;
        auto& update = request.feature_updates.emplace_back();
        update.feature = "metadata.version";
        update.max_version_level = 33;
        const auto raised =
            machine.run(machine.node().controller().call(machine.shard(), request, ActiveController::unbounded));
        ASSERT_TRUE(raised && *raised);
        EXPECT_EQ((*raised)->error_code, protocol::ErrorCode::none);
        EXPECT_EQ(machine.image().metadata_version(), 33);
        EXPECT_TRUE(machine.stop());
    }
}

TEST(Life, QuorumWithoutLeaderIsDescribedAsSuchWithinSeconds) {
    runtime::MemoryDisk disk;
    ASSERT_NO_FATAL_FAILURE(format(disk, 33, {voter(1), voter(2)}));
    Machine machine(disk);
    ASSERT_TRUE(machine.run(machine.node().start()).value());
    const auto quorum = machine.describe_quorum_within(4s);
    ASSERT_TRUE(quorum) << "clients give up after 30 s";
    EXPECT_EQ(quorum->topics.at(0).partitions.at(0).error_code, protocol::ErrorCode::not_leader_or_follower);
    machine.stop();
}

TEST(Life, OpensADirectoryFormattedByKafka44) {
    std::ifstream file(GOLDEN_DIRECTORY "/first-snapshot-4.4.checkpoint", std::ios::binary);
    const Bytes snapshot(std::istreambuf_iterator<char>(file), {});
    ASSERT_FALSE(snapshot.empty());
    runtime::MemoryDisk disk;
    ASSERT_TRUE(disk.create_directories("/data/__cluster_metadata-0"));
    ASSERT_TRUE(runtime::write_atomically(disk, "/data/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint",
                                          snapshot));
    ASSERT_TRUE(runtime::write_atomically(disk, "/data/meta.properties",
                                          bytes_of("version=1\ncluster.id=4L6g3nShT-eMCtK--X86sw\nnode.id=1\n"
                                                   "directory.id=HgwTpCVSS0uURRHCYdy0Ug\n")));
    for (int i = 0; i < 2; ++i) {
        Machine machine(disk);
        const auto started = machine.start();
        ASSERT_TRUE(started) << started.error().message;
        EXPECT_EQ(machine.image().metadata_version(), 33);
        EXPECT_TRUE(machine.stop());
    }
    // The first leader repeats the snapshot's records in the log, because followers read only the log.
    EXPECT_TRUE(text_of(disk.content(metadata_log)).contains("Bootstrap records"));
}

TEST(Life, WhoRemovesTheNoteOfWhatWasDurableGetsWhatStandsBeforeTheDamage) {
    runtime::MemoryDisk disk;
    ASSERT_NO_FATAL_FAILURE(die_with({"first", "second"}, disk));
    damage(disk, "second");
    ASSERT_TRUE(disk.remove("/data/replication-offset-checkpoint"));
    Machine machine(disk);
    ASSERT_TRUE(machine.start());
    EXPECT_NE(machine.image().find_topic("first"), nullptr);
    EXPECT_EQ(machine.image().find_topic("second"), nullptr);
}

TEST(Life, TheMarkOfACleanStopGoesBeforeAnythingIsWritten) {
    runtime::MemoryDisk disk;
    {
        Machine machine(disk);
        ASSERT_TRUE(machine.start());
        ASSERT_TRUE(machine.stop());
    }
    ASSERT_TRUE(disk.has(clean_marker));
    Machine machine(disk);
    ASSERT_TRUE(machine.start());
    EXPECT_FALSE(disk.has(clean_marker));
}

/// Appends a batch of `records` to the metadata log, as another controller would.
void append_to_metadata_log(runtime::MemoryDisk& disk, std::span<const metadata::VersionedRecord> records) {
    Bytes& content = disk.content(metadata_log);
    Offset end{0};
    LeaderEpoch epoch = no_leader_epoch;
    protocol::BatchIterator batches{ByteView(content)};
    for (protocol::BatchView batch; batches.next(batch);) {
        end = batch.next_offset();
        epoch = batch.partition_leader_epoch();
    }
    protocol::BatchBuilder builder({.base_offset = end, .leader_epoch = epoch});
    for (const Bytes& record : encode_records(records))
        builder.append({.timestamp = Timestamp(0), .value = ByteView(record)});
    const Bytes batch = builder.finish();
    content.insert(content.end(), batch.begin(), batch.end());
}

void finalise(runtime::MemoryDisk& disk, const std::string& name, std::int16_t level) {
    protocol::FeatureLevelRecord record;
    record.name = protocol::Text(name);
    record.feature_level = level;
    append_to_metadata_log(disk, std::array{metadata::VersionedRecord{record, 0}});
}

TEST(Life, TransactionThatAnotherControllerLeftOpenIsAborted) {
    runtime::MemoryDisk disk;
    ASSERT_NO_FATAL_FAILURE(die_with({}, disk));
    protocol::TopicRecord half;
    half.name = protocol::Text("half");
    half.topic_id = Uuid::from_halves(7, 7);
    append_to_metadata_log(disk, std::array{metadata::VersionedRecord{protocol::BeginTransactionRecord{}, 0},
                                            metadata::VersionedRecord{half, 0}});
    {
        Machine machine(disk);
        ASSERT_TRUE(machine.start());
        ASSERT_TRUE(machine.create_topic("second"));
        EXPECT_NE(machine.image().find_topic("second"), nullptr);
        ASSERT_TRUE(machine.stop());
    }
    Machine machine(disk);
    ASSERT_TRUE(machine.start());
    EXPECT_NE(machine.image().find_topic("second"), nullptr);
    EXPECT_EQ(machine.image().find_topic("half"), nullptr);
}

TEST(Life, RefusalOfFeaturesNamesABrokerThatLowersThem) {
    runtime::MemoryDisk disk;
    ASSERT_NO_FATAL_FAILURE(die_with({}, disk));
    protocol::RegisterBrokerRecord other;
    other.broker_id = NodeId(2);
    other.fenced = false;
    other.rack.reset();
    other.end_points.push_back({.name = "PLAINTEXT", .host = "other", .port = 9092, .security_protocol = 0});
    append_to_metadata_log(disk, std::array{metadata::versioned(other, metadata::latest_metadata_version)});
    finalise(disk, "new.version", 2);
    Machine machine(disk);
    const auto started = machine.start();
    ASSERT_FALSE(started);
    EXPECT_NE(started.error().message.find("kafka-features.sh --bootstrap-server other:9092 downgrade"),
              std::string::npos)
        << started.error().message;
}

TEST(Life, AStartThatIsRefusedForItsFeaturesWritesNothing) {
    runtime::MemoryDisk disk;
    ASSERT_NO_FATAL_FAILURE(die_with({"first"}, disk));
    finalise(disk, "new.version", 2);
    const Bytes log = disk.content(metadata_log);
    const Bytes noted = disk.content("/data/replication-offset-checkpoint");
    Machine machine(disk);
    const auto started = machine.start();
    ASSERT_FALSE(started);
    EXPECT_NE(started.error().message.find("new.version"), std::string::npos) << started.error().message;
    EXPECT_FALSE(machine.stop());
    EXPECT_FALSE(disk.has(clean_marker)) << "it was left by a crash, and nobody has looked at its logs";
    EXPECT_EQ(disk.content(metadata_log), log);
    EXPECT_EQ(disk.content("/data/replication-offset-checkpoint"), noted);
}

}  // namespace
}  // namespace moldau::node
