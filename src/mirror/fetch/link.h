#pragma once
// One connection to a broker of the source. It compares each lent copy with that broker's log, and then fetches as a
// consumer does. It ends when it has no copies. Owned by its own task; on the copies' shard.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <moldau/protocol/messages/fetch.h>

#include "core/comparison.h"
#include "core/epoch_gaps.h"
#include "fetch/copier.h"
#include "fetch/schema_gate.h"
#include "source_offsets.h"

namespace moldau::mirror {

class Link : public std::enable_shared_from_this<Link> {
 public:
    Link(std::shared_ptr<Copier> copier, runtime::Endpoint broker);

    runtime::Task<void> run(std::shared_ptr<Link> self, runtime::Gate::Hold hold);
    void add(const CopyPtr& copy);
    void close();
    bool is_closed() const { return is_closed_; }

 private:
    using Fetched = protocol::FetchResponse::PartitionData;
    struct Arrival {
        CopyPtr copy;
        const Fetched* fetched;
        bool has_room;  ///< no records precede these in the response
    };
    using Arrivals = std::vector<Arrival>;

    runtime::Task<Outcome<>> work();
    void give_back(const CopyPtr& copy, MirrorPhase phase, std::string problem);
    void give_back(const CopyPtr& copy, protocol::ErrorCode error);
    void release(const CopyPtr& copy);

    // Comparing: link_comparison.cpp.
    struct Comparison;
    using Comparisons = std::map<TopicPartition, Comparison>;
    runtime::Task<Outcome<>> compare(std::vector<CopyPtr> copies);
    /// The steps of compare(). Each gives back and removes the copies that cannot go on.
    runtime::Task<Outcome<>> ask_source_ranges(Comparisons& comparisons);
    runtime::Task<Outcome<>> search_common_ends(Comparisons& comparisons);
    runtime::Task<Outcome<>> postpone_uncommitted(Comparisons& comparisons);
    bool accept_response(Comparisons& comparisons, const TopicPartition& name, const SourceOffset& response);
    void continue_from(const CopyPtr& copy, LogRange source, Offset common_end);
    /// Stops the copy, or truncates it during a restore.
    void diverge_at(const CopyPtr& copy, Offset offset, Offset source_start);
    /// Asks the source about the gaps of `records`, and returns them filled.
    runtime::Task<Outcome<Bytes>> with_epoch_starts(CopyPtr copy, ByteView records, std::vector<EpochGap> gaps);
    /// Returns false if `records` begin with another batch than the log ends with.
    static bool ends_with_first_of(const Copy& copy, ByteView records);

    // Fetching.
    /// Returns false while the copy must wait for its disk or its followers.
    bool may_fetch(const CopyPtr& copy);
    protocol::FetchRequest make_request(const std::vector<CopyPtr>& copies) const;
    runtime::Task<Outcome<>> fetch(std::vector<CopyPtr> copies);
    /// Gives back the copies whose fetched records may need a schema that this cluster lacks.
    runtime::Task<void> await_schemas(Arrivals& arrivals);
    /// `has_room`: no records precede these in the response.
    void take(const CopyPtr& copy, const Fetched& fetched, ByteView records, runtime::TimePoint asked_at,
              bool has_room);

    const std::shared_ptr<Copier> copier_;
    runtime::Shard& shard_;
    const runtime::Endpoint broker_;
    SessionPtr session_;
    SchemaGate schemas_{*copier_};
    std::map<client::TopicPartition, CopyPtr> copies_;
    /// The first one for which the last response had no room. The next request begins with it.
    std::optional<client::TopicPartition> starved_;
    runtime::TimePoint throttled_until_{};  ///< by the source's quota
    bool is_closed_ = false;
    runtime::Signal changed_;
};

}  // namespace moldau::mirror
