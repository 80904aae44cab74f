#pragma once
// The clients of the workload, each a coroutine on a node of its own: they tell the model what they did and saw.

#include "session.h"

namespace moldau::sim {

struct TopicPlan {
    std::string name;
    std::int32_t partitions = 1;
    std::int16_t replication_factor = 1;
    std::optional<std::uint64_t> retention_bytes = std::nullopt;  ///< of a partition; what is older may go
    bool compacted = false;
    bool takes_dead_letters = false;
};

struct ProducerPlan {
    std::uint32_t id = 0;                      ///< unique in the run
    std::vector<Model::Partition> partitions;  ///< of one topic; a request may carry a batch of each
    Acks acks = Acks::all;
    bool idempotent = true;
    /// As librdkafka: the first batch does not go alone, and any OUT_OF_ORDER_SEQUENCE_NUMBER would repeat records.
    bool is_like_librdkafka = false;
    /// As Java's client: a new leader gets new batches before those whose requests to the old one were open.
    bool overtakes = false;
    unsigned in_flight = 1;       ///< batches of a partition, at most 5 for an idempotent one
    std::uint64_t batches = 100;  ///< in all
    unsigned largest_batch_records = 5;
    std::size_t largest_record_bytes = 2000;
    std::uint32_t keys = 0;  ///< of the records of a compacted topic; 0: they have none
    Duration longest_pause = std::chrono::milliseconds(20);
};

struct ConsumerPlan {
    std::uint32_t id = 0;                      ///< unique in the run
    std::vector<Model::Partition> partitions;  ///< of one topic, all in one fetch session
    unsigned rewind_per_mille = 20;            ///< of fetches, after which it reads one from an earlier offset again
    unsigned pause_per_mille = 20;             ///< of fetches that one leaves, or comes back to, where there are others
};

struct ChurnPlan {
    std::uint32_t id = 0;  ///< the first of many, unique in the run
    unsigned generations = 3;
    std::int16_t replication_factor = 1;
};

struct HealthPlan {
    std::size_t brokers = 1;          ///< that must be alive
    std::vector<std::string> topics;  ///< that must be there
};

struct OperatorPlan {
    std::vector<std::string> topics;  ///< that are there, and that nobody else configures
    unsigned changes = 50;
    Duration longest_pause = std::chrono::milliseconds(500);
};

struct TrimmerPlan {
    std::vector<Model::Partition> partitions;  ///< of one topic
    unsigned deletions = 30;
    Duration longest_pause = std::chrono::milliseconds(500);
};

struct MemberPlan {
    std::uint32_t id = 0;  ///< unique in the run
    std::string group;
    std::string topic;  ///< that it commits offsets of
    std::int32_t partitions = 1;
    std::optional<std::string> instance = std::nullopt;  ///< a static member
};

struct ConsumerMemberPlan {
    std::uint32_t id = 0;  ///< unique in the run
    std::string group;
    std::string topic;  ///< that it subscribes to
    std::int32_t partitions = 1;
    std::chrono::milliseconds session_timeout{};  ///< as the brokers have it
    std::chrono::milliseconds rebalance_timeout{};
    std::optional<std::string> instance = std::nullopt;  ///< a static member
    bool uses_expression = false;                        ///< it subscribes by a regular expression
    bool is_streams_member = false;                      ///< it speaks the streams protocol instead
};

struct TransactorPlan {
    std::uint32_t id = 0;                      ///< unique in the run
    std::vector<Model::Partition> partitions;  ///< of one topic, which only transactions are written to
    std::uint64_t transactions = 30;
    std::int32_t timeout_ms = 60'000;
    bool always_commits_offsets = true;
    Duration longest_pause = std::chrono::milliseconds(200);

    std::string group() const { return "transactor" + std::to_string(id); }
};

/// Creates the topics, trying until all are there; counts `done` up.
runtime::Task<> create_topics(Workload& workload, runtime::World world, std::vector<TopicPlan> topics, unsigned& done);

/// Makes a topic, fills it, reads it again and deletes it, over and over; counts `done` up. A single broker gets the
/// same name each time. In a cluster another broker may still serve the former topic of that name.
runtime::Task<> churn(Workload& workload, runtime::World world, ChurnPlan plan, unsigned& done);

/// Deletes topics by name and creates them again, also after a broker has given the deletion up. Adds each to
/// `recreated`: a deletion that arrives late must not hit it. Counts `done` up.
runtime::Task<> recreate_topics(Workload& workload, runtime::World world, std::vector<std::string>& recreated,
                                unsigned& done);

/// Changes configurations and reads them again; counts `done` up.
runtime::Task<> operate(Workload& workload, runtime::World world, OperatorPlan plan, unsigned& done);

/// Deletes records from the beginning of partitions; counts `done` up.
runtime::Task<> trim(Workload& workload, runtime::World world, TrimmerPlan plan, unsigned& done);

/// Moves the timestamps of a batch so that the largest is `now`.
void stamp_again(Bytes& batch, Timestamp now);

/// Produces all of its batches; counts `done` up.
runtime::Task<> produce(Workload& workload, runtime::World world, ProducerPlan plan, unsigned& done);

/// Reads until the workload converges, and then to the end of what is committed; counts `done` up. A partition that
/// stands still while the others get answers breaks a promise.
runtime::Task<> consume(Workload& workload, runtime::World world, ConsumerPlan plan, unsigned& done);

/// Is a member of a group until the workload converges, and for one round more; counts `done` up.
runtime::Task<> be_member(Workload& workload, runtime::World world, MemberPlan plan, unsigned& done);

/// Is a member of a consumer group, over and over, until the workload converges and the group is stable: each of its
/// partitions has an owner. Counts `done` up.
runtime::Task<> be_consumer_member(Workload& workload, runtime::World world, ConsumerMemberPlan plan, unsigned& done);

/// Reads what the group has committed and lets its model compare; counts `done` up.
runtime::Task<> check_committed_offsets(Workload& workload, runtime::World world, MemberPlan plan, unsigned& done);

/// Asks one broker for the group's offsets until the workload converges, whether or not it coordinates the group.
runtime::Task<> audit_offsets(Workload& workload, runtime::World world, MemberPlan plan, runtime::Endpoint broker);
/// Commits for one new group after another, and asks every broker for the offset. Members stay with a former
/// coordinator until its lease ends; only a new client reaches the successor before that.
runtime::Task<> probe_coordinators(Workload& workload, runtime::World world, MemberPlan plan);

/// Runs all of its transactions; counts `done` up.
runtime::Task<> transact(Workload& workload, runtime::World world, TransactorPlan plan, unsigned& done);

/// Compares the group offset that the transactions committed; counts `done` up.
runtime::Task<> check_transactional_offset(Workload& workload, runtime::World world, TransactorPlan plan,
                                           unsigned& done);

/// Reads committed records until the workload converges, and then to the end; stores which it got and counts `done` up.
runtime::Task<> read_transactions(Workload& workload, runtime::World world, Model::Partition partition,
                                  std::uint32_t id, TransactionModel::Reading& into, unsigned& done);

/// Asks every broker until all tell of the same cluster, in which nothing is amiss: all brokers are alive, one
/// controller is active, all replicas of all partitions are in sync. Counts `done` up; until then `complaint` says what
/// is wrong.
runtime::Task<> await_health(Workload& workload, runtime::World world, HealthPlan plan, std::string& complaint,
                             unsigned& done);

/// Tries to keep `count` connections to a broker open while `holds` is true.
runtime::Task<> hold_connections(Workload& workload, runtime::World world, runtime::Endpoint broker, std::size_t count,
                                 const bool& holds);

/// Changes settings until the metadata log has grown by `bytes`; counts `done` up.
runtime::Task<> grow_metadata(Workload& workload, runtime::World world, std::size_t bytes, unsigned& done);

/// Reads everything again and lets the model compare; counts `done` up.
runtime::Task<> verify(Workload& workload, runtime::World world, ConsumerPlan plan, unsigned& done);

struct MoverPlan {
    std::vector<std::string> directories;
    std::vector<Model::Partition> partitions;  ///< only the last one must exist
    unsigned moves = 0;
};
runtime::Task<> move_replicas(Workload& workload, runtime::World world, MoverPlan plan, unsigned& done);

}  // namespace moldau::sim
