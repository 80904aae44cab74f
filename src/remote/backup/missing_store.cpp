// Takes the place of the remote storage on a broker without a store, and reports if the operator expects backups.

#include <algorithm>

#include <moldau/metadata/tiered_topics.h>
#include <moldau/protocol/messages/back_up_records.h>
#include <moldau/protocol/messages/describe_remote_logs.h>
#include <moldau/remote/remote_storage.h>

#include "backup/backups.h"
#include "metrics.h"

namespace moldau::remote {
namespace {

bool names_store(std::string_view key) {
    return key.starts_with("rsm.config.") || key.starts_with("remote.log.storage.manager.");
}

bool has_lost_all_stores(const metadata::Image& image) {
    const auto has_store = [](const auto& each) { return announces(each.second.features, metadata::tiering_feature); };
    return image.find_config({metadata::ResourceType::broker, ""}, metadata::backup_owner_key) != nullptr &&
           std::ranges::none_of(image.brokers, has_store);
}

class MissingStore final : public background::Service, public node::RemotePort {
 public:
    MissingStore(runtime::Shard& first, node::Node& node) : first_(first), node_(node), started_at_(first.now()) {
        node.set_remote(*this);
    }

    void start(runtime::Transport& /*local*/) override {}
    runtime::Task<void> stop() override { co_return; }
    void on_views() override {}

    runtime::Task<protocol::DescribeRemoteLogsResponse> describe(runtime::Shard& home) override {
        protocol::DescribeRemoteLogsResponse response;
        if (!is_needed(home)) co_return response;
        response.backup_failing_ms = (home.now() - started_at_) / std::chrono::milliseconds(1);
        response.backup_problem = protocol::Text::borrow(cause);
        response.backup_obstacle = protocol::Text::borrow(cause);
        co_return response;
    }

    runtime::Task<protocol::BackUpRecordsResponse> back_up(runtime::Shard& /*home*/,
                                                           const protocol::BackUpRecordsRequest& /*request*/) override {
        protocol::BackUpRecordsResponse response;
        response.error_code = protocol::ErrorCode::invalid_request;
        response.error_message = protocol::Text::borrow("it has no tiered storage");
        co_return response;
    }

    runtime::Task<std::string> metrics() override {
        co_return is_needed(first_) ? backup_failure_metric(first_.now() - started_at_) : "";
    }

 private:
    static constexpr std::string_view cause =
        "remote.log.storage.system.enable is not true there, or a setting of the store is missing or invalid. If a "
        "setting is wrong, the broker's log names it after 'tiered storage is off'";

    bool is_needed(runtime::Shard& shard) const {
        const node::View& view = node_.view(shard);
        if (view.image == nullptr) return false;
        if (backs_up_records(node_, *view.image)) return true;
        // The operator has turned the store off.
        if (node_.options().file.contains(metadata::remote_storage_key)) return false;
        return std::ranges::any_of(node_.options().file, [](const auto& each) { return names_store(each.first); }) ||
               has_lost_all_stores(*view.image);
    }

    runtime::Shard& first_;
    node::Node& node_;
    const runtime::TimePoint started_at_;
};

}  // namespace

std::unique_ptr<background::Service> make_missing_store(const runtime::World& world, node::Node& node) {
    return std::make_unique<MissingStore>(world.shard(0), node);
}

}  // namespace moldau::remote
