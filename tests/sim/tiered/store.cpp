#include "store.h"

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/tiering/manifest.h>

#include "world/sim_shard.h"

namespace moldau::sim {

using namespace std::chrono_literals;
using tiering::ObjectKind;

namespace {

bool is_marker(const std::string& key) {
    return key.starts_with("moldau/");
}

tiering::ObjectName object_named(const std::string& key) {
    const std::optional<tiering::ObjectName> name = tiering::parse_object_name(key);
    MOLDAU_ASSERT(name.has_value());
    return *name;
}

}  // namespace

class SimStore::Access final : public StoreAccess, public std::enable_shared_from_this<Access> {
 public:
    Access(SimStore& store, Incarnation process) : store_(store), process_(process) {}

    std::string name() const override { return "the simulated store"; }

    void post(runtime::Work& work) override {
        store_.simulation_.schedule_after(store_.draw_delay(), EventKind::disk, {process_, nullptr}, HeldWork(work));
    }

    Result<> put(const std::string& key, const objects::Content& content) override {
        Bytes bytes(content.size_bytes);
        if (!bytes.empty()) MOLDAU_CHECK(content.read(bytes, 0));
        return change([&] { store_.write(key, std::move(bytes), weak_from_this()); });
    }

    Result<Bytes> get(const std::string& key, objects::ByteRange range) override {
        if (store_.fails(process_)) return unavailable();
        return store_.read(key, range);
    }

    Result<> remove(const std::string& key) override {
        return change([&] { store_.remove(key); });
    }

    Result<> copy(const std::string& /*from*/, const std::string& /*to*/) override { return unavailable(); }
    Result<> list(const std::string& prefix, const std::function<void(objects::ObjectEntry)>& /*visit*/) override {
        // The cluster writes no backups.
        return prefix.starts_with("moldau/") && !store_.fails(process_) ? Result<>() : unavailable();
    }

 private:
    static std::unexpected<Error> unavailable() { return fail(Errc::timed_out, "the store does not respond"); }

    Result<> change(const std::function<void()>& apply) {
        const bool fails = store_.fails(process_);
        if (!fails || store_.random_.chance(300)) apply();
        return fails ? unavailable() : Result<>();
    }

    SimStore& store_;
    const Incarnation process_;
};

std::shared_ptr<StoreAccess> SimStore::connect(Incarnation process) {
    return std::make_shared<Access>(*this, process);
}

void SimStore::begin_faults() {
    simulation_.schedule_after(random_.duration(100ms, 6s), EventKind::world, {}, [this] {
        if (is_healed_) return;
        ++phase_;
        condition_ = random_.coin() ? Condition::healthy : static_cast<Condition>(random_.between(1, 4));
        begin_faults();
    });
}

void SimStore::heal() {
    is_healed_ = true;
    condition_ = Condition::healthy;
}

bool SimStore::fails(Incarnation process) {
    const bool fails = condition_ == Condition::down || (condition_ == Condition::flaky && random_.chance(300)) ||
                       (condition_ == Condition::down_for_some && mix(phase_, process) % 2 == 0);
    simulation_.count("store: failed calls", fails ? 1 : 0);
    return fails;
}

Duration SimStore::draw_delay() {
    if (!is_healed_ && random_.chance(15)) return random_.duration(5s, 30s);  // a hung request
    return condition_ == Condition::slow ? random_.duration(100ms, 8s) : random_.duration(1ms, 20ms);
}

void SimStore::write(const std::string& key, Bytes bytes, const std::weak_ptr<StoreAccess>& writer) {
    if (is_marker(key)) {
        markers_[key] = std::move(bytes);
        return;
    }
    const auto [segment, kind] = object_named(key);
    Copy& copy = copies_[segment];
    if (removed_.contains(segment)) {
        copy.late_writer = writer;
        simulation_.count("store: writes after the removal");
    }
    if (const auto before = copy.objects.find(kind);
        kind == ObjectKind::log && before != copy.objects.end() && before->second != bytes)
        model_.broken(fmt::format("the object {} gets other records", key));
    if (kind == ObjectKind::manifest) {
        const Result<tiering::Manifest> manifest = tiering::parse_manifest(text_of(bytes));
        MOLDAU_ASSERT(manifest.has_value());
        std::int64_t& end = copied_ends_[{segment.topic, segment.partition.value()}];
        end = std::max(end, manifest->end.value());
        simulation_.count("store: copies");
    }
    copy.objects[kind] = std::move(bytes);
}

Result<Bytes> SimStore::read(const std::string& key, objects::ByteRange range) const {
    if (markers_.contains(key)) return markers_.at(key);
    if (is_marker(key)) return fail(Errc::not_found, "there is no such marker");
    const auto [segment, kind] = object_named(key);
    const auto copy = copies_.find(segment);
    if (copy == copies_.end() || !copy->second.objects.contains(kind))
        return fail(Errc::not_found, fmt::format("there is no object {}", key));
    ByteView part = copy->second.objects.at(kind);
    part = part.subspan(std::min<std::uint64_t>(range.position, part.size()));
    part = part.first(std::min(range.size_bytes, part.size()));
    simulation_.count("store: pieces read", kind == ObjectKind::log && part.size() > 1 ? 1 : 0);
    return Bytes(part.begin(), part.end());
}

void SimStore::remove(const std::string& key) {
    const auto [segment, kind] = object_named(key);
    simulation_.count("store: removals", removed_.insert(segment).second ? 1 : 0);
    const auto copy = copies_.find(segment);
    if (copy == copies_.end()) return;
    if (copy->second.objects.size() == tiering::object_kinds.size()) {
        const Bytes& manifest = copy->second.objects.at(ObjectKind::manifest);
        std::int64_t& end = removed_ends_[{segment.topic, segment.partition.value()}];
        end = std::max(end, tiering::parse_manifest(text_of(manifest))->end.value());
    }
    copy->second.objects.erase(kind);
    if (copy->second.objects.empty()) copies_.erase(copy);
}

std::int64_t SimStore::removed_end(const Model::Partition& partition) const {
    const auto found = removed_ends_.find(partition);
    return found == removed_ends_.end() ? 0 : found->second;
}

std::int64_t SimStore::copied_end(const Model::Partition& partition) const {
    const auto found = copied_ends_.find(partition);
    return found == copied_ends_.end() ? 0 : found->second;
}

}  // namespace moldau::sim
