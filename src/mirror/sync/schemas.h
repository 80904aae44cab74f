#pragma once
// Adds the schemas of a mirror's topics to this cluster's registry, each under its id, unless the mirror copies
// `_schemas` as a topic. One call works at a time. Owned by the Synchronizer; on the first shard.

#include <set>
#include <string>
#include <vector>

#include <moldau/client/admin/mirrors.h>
#include <moldau/registry/transfer.h>

#include "core/patterns.h"
#include "source.h"

namespace moldau::mirror {

/// Returns whether the mirror copies `_schemas` byte for byte, so that no id can mean another schema here.
bool copies_registry_topic(const metadata::Image& image, std::string_view mirror);

class SchemaCopier {
 public:
    using Problems = std::vector<client::RoundProblem>;

    SchemaCopier(std::string mirror, const node::Node& node, Sessions& sessions, runtime::Transport& local);

    /// Copies the schemas that the source has now for `topics`; `_schemas` among them stands for all. Returns a problem
    /// for each topic that lacks one. `adds`: the topics of the last call remain.
    runtime::Task<Problems> copy(metadata::MirrorSettings settings, std::set<std::string> topics, bool adds);
    /// Returns the ids that meant another schema here than at the source in the last copy(), whatever their subjects.
    const std::vector<std::int32_t>& taken_ids() const { return taken_ids_; }
    void close();

 private:
    /// One cluster's `_schemas`, as last read.
    struct Content {
        registry::Position position{};
        std::vector<registry::TopicRecord> records{};
    };
    /// The result of the last merge that left nothing to add, and its inputs.
    struct Settled {
        registry::Position source;
        registry::Position own;
        std::set<std::string> topics;
        Problems problems;
    };

    runtime::Task<Outcome<Problems>> try_to_copy();
    runtime::Task<Outcome<>> read_with(SessionPtr session, Content& content);
    /// Returns why no schema may be added to this cluster's `_schemas` now; an empty text if one may.
    runtime::Task<Outcome<std::string>> find_obstacle(registry::Position own);
    Problems report_unreadable_source(registry::Position own) const;
    /// Returns a problem for each topic that may need an id with that fate. `reason`: empty for a taken id.
    Problems report_ids(const registry::Merge& merge, registry::MergedId::Fate fate, const std::string& reason) const;

    const std::string mirror_;
    const node::Node& node_;
    Sessions& sessions_;
    runtime::Transport& local_transport_;
    const SessionPtr local_;
    SessionPtr source_;
    SessionPtr reading_;  ///< while it reads a whole topic
    metadata::MirrorSettings settings_;
    std::set<std::string> topics_;
    std::optional<Settled> settled_;
    std::vector<std::int32_t> taken_ids_;
    bool is_busy_ = false;
    bool is_closed_ = false;
    runtime::Signal turn_ended_;
};

}  // namespace moldau::mirror
