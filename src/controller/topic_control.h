#pragma once
// Topics and partitions: create, delete, add.

#include <moldau/controller/controller.h>
#include <moldau/metadata/replication_defaults.h>

namespace moldau::controller {

Uuid random_topic_id(const RandomBits& random);

/// What all of them look at.
struct TopicControl {
    const metadata::Image& image;
    const metadata::ConfigView& config;
    const Context& context;
    const metadata::ReplicationDefaults defaults{image, config.file(), context.voters};

    Steps create(const protocol::CreateTopicsRequest& request, protocol::CreateTopicsResponse& response) const;
    Steps remove(const protocol::DeleteTopicsRequest& request, protocol::DeleteTopicsResponse& response) const;
    Outcome<protocol::CreatePartitionsResponse> add_partitions(const protocol::CreatePartitionsRequest& request) const;
};

}  // namespace moldau::controller
