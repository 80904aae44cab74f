#pragma once
// Produces dead letters: checks that the topic accepts them, creates it if the broker may, and appends here or at the
// partition's leader. Owned by Shares, one for each shard.

#include <string>

#include <moldau/node/node.h>
#include <moldau/share/ports.h>

namespace moldau::node {

class DeadLetterWriter final : public share::DeadLetterSink {
 public:
    /// `view` and `links` are those of `shard`.
    DeadLetterWriter(runtime::Shard& shard, const NodeOptions& options, const View& view, BrokerLinks& links,
                     ActiveController& controller)
        : shard_(shard), options_(options), view_(view), links_(links), controller_(controller) {}

    runtime::Task<share::LetterResult> send(std::string topic, PartitionIndex source, Bytes batch) override;

 private:
    std::string setting(std::string_view key) const;
    runtime::Task<share::LetterResult> create(const std::string& topic);
    runtime::Task<share::LetterResult> send_to(NodeId leader, const metadata::Topic& topic, PartitionIndex index,
                                               const Bytes& batch);

    runtime::Shard& shard_;
    const NodeOptions& options_;
    const View& view_;
    BrokerLinks& links_;
    ActiveController& controller_;
};

}  // namespace moldau::node
