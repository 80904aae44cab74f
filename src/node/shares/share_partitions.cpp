#include <utility>
#include <vector>

#include <moldau/node/share_partitions.h>

namespace moldau::node {

using protocol::ErrorCode;

SharePartitions::SharePartitions(NodeId self, const Ports& ports)
    : self_(self),
      view_(ports.view),
      settings_(ports.settings),
      tools_{.shard = ports.shard,
             .disk = ports.disk,
             .store = ports.store,
             .dead_letters = ports.dead_letters,
             .tasks = runtime::Gate(ports.shard),
             .forget = [this](const share::ShareKey& key) { table_.erase(key); }} {}

SharePartitions::Leadership SharePartitions::leadership_of(const share::ShareKey& key) const {
    const metadata::Partition* registered = view_.image->find_partition(key.topic, key.partition);
    const auto* open = view_.partitions.find(std::pair(key.topic, key.partition));
    if (is_stopped_ || registered == nullptr || registered->leader != self_ || open == nullptr ||
        &(*open)->shard() != &tools_.shard)
        return {};
    return {*open, registered->leader_epoch};
}

SharePartitions::Found SharePartitions::find(const share::ShareKey& key) {
    const Leadership leadership = leadership_of(key);
    const auto found = table_.find(key);
    if (found != table_.end()) {
        if (found->second->belongs_to(leadership.partition.get(), leadership.epoch)) return {found->second};
        found->second->drop(ErrorCode::not_leader_or_follower);
    }
    return {nullptr, leadership.partition ? ErrorCode::unknown_topic_or_partition : ErrorCode::not_leader_or_follower};
}

SharePartitions::Found SharePartitions::open(const share::ShareKey& key, bool is_new) {
    Found found = find(key);
    if (found.error == ErrorCode::not_leader_or_follower) return found;
    if (found.partition) {
        if (!is_new || !found.partition->is_at_rest()) return found;
        found.partition->drop(ErrorCode::not_leader_or_follower);
    }
    Leadership leadership = leadership_of(key);
    // The state could not be loaded, and the member would stay here.
    if (leadership.partition->is_cut_off()) return {nullptr, ErrorCode::not_leader_or_follower};
    const auto created = std::make_shared<share::SharePartition>(
        tools_, key, std::move(leadership.partition), leadership.epoch, settings_.of_group(*view_.image, key.group));
    table_.emplace(key, created);
    created->start();
    return {created};
}

void SharePartitions::on_view(bool have_settings_changed) {
    std::vector<share::ShareKey> keys;  // the table changes meanwhile
    for (const auto& [key, partition] : table_) keys.push_back(key);
    for (const share::ShareKey& key : keys)
        if (const Found found = find(key); found.partition && have_settings_changed)
            found.partition->set_settings(settings_.of_group(*view_.image, key.group));
}

void SharePartitions::stop() {
    is_stopped_ = true;
    on_view(false);
}

void SharePartitions::check_invariants() const {
    for (const auto& [key, partition] : table_) partition->check_invariants();
}

}  // namespace moldau::node
