#include <ranges>

#include <moldau/registry/directory.h>

#include "core/subject.h"
#include "kafka_topic.h"
#include "replica.h"

namespace moldau::registry {
namespace {

// A parsed schema takes up to twenty times its text.
constexpr std::size_t max_listed_text_bytes = 1 << 20;
constexpr std::size_t max_parsed_versions = 20;

class TopicDirectory final : public Directory {
 public:
    TopicDirectory(runtime::Shard& shard, runtime::Transport& transport, Brokers brokers)
        : topic_(shard, transport, std::move(brokers)), replica_(shard, topic_) {
        replica_.start();
    }

    runtime::Task<Result<Listing>> find(std::string context, std::set<schema::SchemaId> ids,
                                        bool needs_proof) override {
        // A proof is about the last read, so one must come first.
        Outcome<> current;
        if (needs_proof || !replica_.is_loaded()) current = co_await replica_.catch_up();
        if (current && needs_proof) current = co_await replica_.catch_up_with_proof();
        if (!current) co_return fail(Errc::would_block, current.error().message);
        Listing listing{.revision = replica_.revision()};
        for (const schema::SchemaId& id : ids) listing.schemas[id] = describe(find_entry(context, id));
        co_return listing;
    }

    runtime::Task<Result<Listing>> find_first(std::string context, std::vector<schema::SchemaId> ids) override {
        Result<Listing> listing = co_await find(context, {}, true);
        if (!listing) co_return listing;
        std::size_t text_bytes = 0;
        for (const schema::SchemaId& id : ids) {
            if (listing->schemas.contains(id)) continue;
            if (listing->schemas.size() >= 2 && text_bytes > max_listed_text_bytes) break;
            const ListedSchema& listed = listing->schemas[id] = describe(find_entry(context, id));
            if (listed.schema) text_bytes += schema::total_text_bytes(*listed.schema);
        }
        co_return listing;
    }

    runtime::Task<Result<std::vector<VersionOfSubject>>> find_versions(std::string context,
                                                                       std::string subject) override {
        MOLDAU_CO_CHECK(co_await find(context, {}, true));
        const Versions& versions = replica_.store().versions(join_subject({context, subject}));
        std::vector<VersionOfSubject> found;
        std::size_t text_bytes = 0;
        for (const bool is_deleted : {false, true}) {
            for (const Version& version : versions | std::views::values | std::views::reverse) {
                if (version.is_deleted != is_deleted) continue;
                const bool has_room = found.size() < max_parsed_versions && text_bytes <= max_listed_text_bytes;
                found.push_back({version.id,
                                 has_room ? replica_.schemas().parse(version.stored).value_or(nullptr) : nullptr,
                                 is_deleted});
                if (found.back().schema) text_bytes += schema::total_text_bytes(*found.back().schema);
            }
        }
        co_return found;
    }

    std::uint64_t revision() const override { return replica_.revision(); }
    runtime::Task<void> stop() override { return replica_.stop(); }

 private:
    const IdEntry* find_entry(const std::string& context, const schema::SchemaId& id) const {
        if (const auto* number = std::get_if<SchemaId>(&id)) return replica_.store().find_id(context, *number);
        for (const IdEntry* entry : replica_.store().find_guid(schema::id_text(id)))
            if (entry->stored->context == context) return entry;
        return nullptr;
    }

    ListedSchema describe(const IdEntry* entry) {
        if (entry == nullptr) return {};
        ListedSchema listed{.schema = replica_.schemas().parse(entry->stored).value_or(nullptr)};
        for (const VersionKey& key : entry->users)
            (replica_.store().find(key)->is_deleted ? listed.former_subjects : listed.subjects)
                .emplace(split_subject(key.subject).name);
        return listed;
    }

    KafkaTopic topic_;
    Replica replica_;
};

}  // namespace

std::unique_ptr<Directory> make_directory(runtime::Shard& shard, runtime::Transport& transport, Brokers brokers) {
    return std::make_unique<TopicDirectory>(shard, transport, std::move(brokers));
}

}  // namespace moldau::registry
