#pragma once
// The commands of the load program.

#include <cstddef>
#include <cstdint>
#include <string>

namespace moldau::load {

struct Target {
    std::string brokers;
    std::string topic;
    std::int32_t partitions = 3;
    int limit_s = 3600;  ///< ends the load if nobody does
};

struct ProduceOptions : Target {
    int rate = 600;  ///< records a second over all partitions
    int keys = 10;   ///< in each partition
    std::size_t value_bytes = 100;
    std::string latencies_file;
};
/// Sends records until SIGTERM, reads all of them back, and prints what became of them.
void produce(const ProduceOptions& options);

struct ConsumeOptions : Target {
    std::string group;
    int members = 2;
};
/// Reads and commits until SIGTERM and the end of the log, and prints whether the group's offsets were kept.
void consume(const ConsumeOptions& options);

struct CopyOptions : Target {
    std::string target;  ///< another topic, with as many partitions
    std::string group;
    std::string transactional_id;
};
/// Copies the topic in transactions until SIGTERM. Each copy's value is the offset of its original.
void copy(const CopyOptions& options);

/// Reads what `copy` has committed so far, and prints whether each record was copied once and in order.
void check_copy(const Target& options);

}  // namespace moldau::load
