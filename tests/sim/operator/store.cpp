#include "store.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>

namespace moldau::sim {

class PlainStore::Access final : public StoreAccess, public std::enable_shared_from_this<Access> {
 public:
    Access(PlainStore& store, Incarnation process) : store_(store), process_(process) {}

    std::string name() const override { return "simulated store"; }
    Incarnation process() const { return process_; }

    /// A round lists the store before its reading, and again before its writing.
    Timestamp round_start() const { return previous_listing_; }

    void post(runtime::Work& work) override {
        const Duration delay = store_.random_.duration(std::chrono::milliseconds(1), store_.longest_delay_);
        store_.simulation_.schedule_after(delay, EventKind::disk, {process_, nullptr}, HeldWork(work));
    }

    Result<> put(const std::string& key, const objects::Content& content) override {
        Bytes bytes(content.size_bytes);
        if (!bytes.empty()) MOLDAU_CHECK(content.read(bytes, 0));
        return change([&] { store_.write(key, std::move(bytes), *this); });
    }

    Result<Bytes> get(const std::string& key, objects::ByteRange range) override {
        if (store_.fails()) return unavailable();
        const auto found = store_.objects_.find(key);
        if (found == store_.objects_.end()) return fail(Errc::not_found, fmt::format("there is no object '{}'", key));
        ByteView part = found->second;
        part = part.subspan(std::min<std::uint64_t>(range.position, part.size()));
        part = part.first(std::min(range.size_bytes, part.size()));
        return Bytes(part.begin(), part.end());
    }

    Result<> copy(const std::string& from, const std::string& to) override {
        MOLDAU_TRY(bytes, get(from, {0, SIZE_MAX}));
        return put(to, objects::Content::of(bytes));
    }

    Result<> remove(const std::string& key) override {
        return change([&] {
            if (store_.objects_.erase(key) > 0) log::debug("store: {} is removed", key);
            store_.lost_.erase(key);
            store_.removed_.insert(key);
        });
    }

    Result<> list(const std::string& prefix, const std::function<void(objects::ObjectEntry)>& visit) override {
        const bool is_of_round =
            prefix.starts_with("moldau/") && prefix.ends_with('/') && std::ranges::count(prefix, '/') == 2;
        if (is_of_round) previous_listing_ = std::exchange(last_listing_, store_.clock_.wall_time());
        if (store_.fails()) return unavailable();
        for (const auto& [key, bytes] : store_.objects_)
            if (key.starts_with(prefix)) visit({key, bytes.size()});
        return {};
    }

 private:
    static std::unexpected<Error> unavailable() { return fail(Errc::timed_out, "the store does not respond"); }

    Result<> change(const std::function<void()>& apply) {
        const bool fails = store_.fails();
        if (!fails || (store_.failures_per_mille_ < 1000 && store_.random_.coin())) apply();
        return fails ? unavailable() : Result<>();
    }

    PlainStore& store_;
    const Incarnation process_;
    Timestamp previous_listing_{0};
    Timestamp last_listing_{0};
};

std::shared_ptr<StoreAccess> PlainStore::connect(Incarnation process) {
    return std::make_shared<Access>(*this, process);
}

void PlainStore::fail_for(Duration time, unsigned per_mille) {
    log::info("simulator: {} of 1000 calls of the store fail for {} ms", per_mille,
              time / std::chrono::milliseconds(1));
    fails_until_ = simulation_.now() + time;
    failures_per_mille_ = per_mille;
}

bool PlainStore::fails() {
    return is_failing() && random_.chance(failures_per_mille_);
}

void PlainStore::lose(const std::string& key) {
    log::info("simulator: the store loses {}", key);
    lost_.insert(objects_.extract(key));
}

bool PlainStore::has_all_objects(const tiering::SegmentName& segment) const {
    return std::ranges::all_of(tiering::object_kinds, [this, stem = segment.stem()](tiering::ObjectKind kind) {
        return objects_.contains(stem + std::string(suffix_of(kind)));
    });
}

bool PlainStore::is_abandoned(const std::string& key) const {
    return late_writers_.contains(key) && late_writers_.at(key).expired();
}

void PlainStore::write(const std::string& key, Bytes bytes, Access& writer) {
    log::debug("store: {} is written, with {} bytes", key, bytes.size());
    if (removed_.contains(key)) late_writers_[key] = writer.weak_from_this();
    if (const auto name = backup::parse_backup_name(key)) {
        Result<backup::Backup> content = backup::parse_backup(text_of(bytes));
        MOLDAU_ASSERT(content.has_value());
        log::debug("store: {}", text_of(bytes));
        simulation_.count(content->is_complete() ? "store: complete backups" : "store: incomplete backups");
        backups_.insert_or_assign(*name, WrittenBackup{std::move(*content), name->time, writer.round_start()});
    }
    if (const auto name = tiering::parse_object_name(key); name && name->kind == tiering::ObjectKind::manifest) {
        const Result<tiering::Manifest> manifest = tiering::parse_manifest(text_of(bytes));
        MOLDAU_ASSERT(manifest.has_value());
        simulation_.count("store: copies");
        segment_ends_[name->segment] = manifest->end;
        uploaders_.insert_or_assign(name->segment, writer.process());
    }
    lost_.erase(key);
    objects_[key] = std::move(bytes);
}

}  // namespace moldau::sim
