#pragma once
// What clients did in two mirrored clusters, and the checks of the final logs against it. Pure.

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace moldau::sim {

/// A time in which one cluster takes writes.
struct Tenure {
    unsigned site = 0;
    bool may_lose_tail = false;  ///< it ended by a failover, or was a drill
};

struct Acknowledgement {
    std::size_t tenure = 0;
    std::int32_t partition = 0;
    std::int64_t offset = 0;
    std::string value;
};

struct MirroredTransaction {
    enum class End : std::uint8_t { unknown, committed, aborted };
    End end = End::unknown;
    std::vector<Acknowledgement> records{};
};

/// The values of a partition by offset.
using PartitionValues = std::map<std::int64_t, std::string>;

struct MirrorHistory {
    std::vector<Tenure> tenures{{}};
    std::vector<Acknowledgement> acknowledged{};  ///< outside transactions
    std::vector<MirroredTransaction> transactions{};
    std::map<std::int32_t, std::int64_t> deleted_before{};  ///< by partition, in either cluster
    std::set<std::string> processed{};                      ///< by the group

    /// Each returns the first broken promise, or an empty text. `committed`: what a reader of committed records gets.
    /// `saved`: the bytes of each cluster's saved tails.
    std::string check_records(const std::vector<PartitionValues>& committed,
                              const std::array<std::string, 2>& saved) const;
    std::string check_transactions(const std::vector<PartitionValues>& committed) const;
    std::string check_group(const std::vector<PartitionValues>& committed,
                            const std::map<std::int32_t, std::int64_t>& offsets) const;

 private:
    bool may_be_deleted(std::int32_t partition, std::int64_t offset) const;
};

}  // namespace moldau::sim
