#pragma once
// The topics of a Metadata response, encoded once for all clients of a shard. Some clients ask for all topics by
// default, and all at the same moment after an election. Their responses share these bytes (ADR 0025).

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <moldau/protocol/messages/metadata.h>
#include <moldau/runtime/file_in_memory.h>

#include "call.h"

namespace moldau::api {

using DescribedTopic = protocol::MetadataResponse::MetadataResponseTopic;

/// Of a topic that a request names, or that a response may include.
inline constexpr runtime::Chore choosing_topics{"Metadata", std::chrono::microseconds(1)};

/// Fills all of `described` but the authorized operations, in slices. Requires: the arguments outlive the call.
runtime::Task<void> describe_topic(Shell& shell, const node::View& view, const metadata::Topic& topic,
                                   DescribedTopic& described);

/// Returns true if this node may have lost partitions that its view still shows as its own.
bool doubts_its_view(const Shell& shell);

/// All topics of one view in one version of the response. Immutable once it is built.
class TopicListing final : public runtime::FileInMemory {
 public:
    struct Entry {
        std::string name;
        TopicId id;
        std::size_t begin = 0;
        std::size_t end = 0;
        protocol::ErrorCode first_error = protocol::ErrorCode::none;
    };

    ByteView bytes() const override { return encoded; }
    /// Returns null if the listing has no such topic.
    const Entry* find(const metadata::Topic& topic) const;

    metadata::Image cluster;     ///< has only the brokers
    std::vector<Entry> entries;  ///< in order of name
    Bytes encoded;
};

/// Keeps the listings of a shard's current view. Owned by its shell.
class TopicListings {
 public:
    explicit TopicListings(runtime::Shard& shard) : building_(shard) {}

    /// Returns a listing that is at least as new as the shard's view is now.
    runtime::Task<std::shared_ptr<const TopicListing>> get(Shell& shell, std::int16_t version);

 private:
    struct Built {
        std::shared_ptr<const TopicListing> listing;
        std::weak_ptr<const metadata::Image> image;  ///< of its view; empty if the node doubted that view
        std::uint64_t number = 0;
    };

    std::map<std::int16_t, Built> by_version_;
    std::uint64_t builds_ = 0;  ///< that have begun
    std::size_t callers_ = 0;
    runtime::Mutex building_;
};

/// Composes a Metadata response from entries of a listing. Long runs of entries are not copied.
class ListedResponse {
 public:
    ListedResponse(const net::Request& request, std::shared_ptr<const TopicListing> listing)
        : request_(request), listing_(std::move(listing)) {}

    /// `operations`: the topic's authorized operations, if the request asks for them.
    void add(const TopicListing::Entry& entry, std::optional<std::int32_t> operations);
    /// `rest`: all other fields, and the topics that the listing does not describe.
    net::Response finish(protocol::MetadataResponse rest);

 private:
    bool is_flexible() const;
    void end_run();

    const net::Request& request_;
    const std::shared_ptr<const TopicListing> listing_;
    net::Response response_;
    protocol::Writer copied_;    ///< follows the pieces of `response_`
    std::size_t run_begin_ = 0;  ///< in the listing; the run follows `copied_`
    std::size_t run_end_ = 0;
    std::size_t count_ = 0;
};

}  // namespace moldau::api
