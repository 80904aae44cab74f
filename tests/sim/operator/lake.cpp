#include "lake.h"

#include <ranges>

#include <zstd.h>

#include <moldau/base/number.h>
#include <moldau/iceberg/manifest.h>
#include <moldau/lake/directory_catalog.h>

#include "world/sim_shard.h"

namespace moldau::sim {
namespace {

std::unexpected<Error> lake_outage() {
    return fail(Errc::io, "the simulated catalog does not respond");
}

/// Finds the values "<serial>" in the pages of a Parquet file, each of which is a frame of zstd.
void count_values(ByteView file, std::map<Serial, unsigned>& counts) {
    constexpr std::string_view magic = "\x28\xb5\x2f\xfd";
    const std::string_view bytes = text_of(file);
    for (std::size_t at = bytes.find(magic); at != std::string_view::npos; at = bytes.find(magic, at + 1)) {
        const std::string_view rest = bytes.substr(at);
        const std::size_t frame_bytes = ZSTD_findFrameCompressedSize(rest.data(), rest.size());
        const auto page_bytes = ZSTD_getFrameContentSize(rest.data(), rest.size());
        if (ZSTD_isError(frame_bytes) != 0 || page_bytes > 16 << 20) continue;
        std::string page(page_bytes, '\0');
        if (ZSTD_isError(ZSTD_decompress(page.data(), page.size(), rest.data(), frame_bytes)) != 0) continue;
        // The length of a value precedes it in four bytes. No number of another column looks so.
        for (const auto part : std::views::split(page, std::string_view("\0\0\0<", 4)) | std::views::drop(1)) {
            const std::string_view text(part);
            if (const std::size_t end = text.find('>'); end != std::string_view::npos)
                if (const auto serial = parse_number<Serial>(text.substr(0, end))) ++counts[*serial];
        }
    }
}

}  // namespace

class SimLake::FaultyFiles final : public lake::Files {
 public:
    FaultyFiles(SimLake& lake, std::shared_ptr<lake::Files> files) : lake_(lake), files_(std::move(files)) {}

    Result<> put(const std::string& location, ByteView content) override {
        if (!lake_.fails()) return files_->put(location, content);
        lake_.simulation_.count("failed uploads of tables");
        if (lake_.random_.coin()) static_cast<void>(files_->put(location, content));
        return lake_outage();
    }
    Result<Bytes> get(const std::string& location) override {
        return lake_.fails() ? lake_outage() : files_->get(location);
    }
    Result<> remove(const std::string& location) override {
        return lake_.fails() ? lake_outage() : files_->remove(location);
    }

 private:
    SimLake& lake_;
    std::shared_ptr<lake::Files> files_;
};

class SimLake::Access final : public LakeAccess {
 public:
    Access(SimLake& lake, Incarnation process) : lake_(lake), process_(process) {}

    std::string name() const override { return "simulated catalog"; }
    /// With a small budget each record is a large one: files are uploaded within a round, also for its first record.
    lake::Surroundings surroundings() override {
        lake::Surroundings made = lake_.surroundings();
        if (lake_.random_.coin())
            made.memory = std::make_shared<lake::MemoryBudget>(1U << lake_.random_.between(10, 20));
        return made;
    }

    void post(runtime::Work& work) override {
        const Duration delay = lake_.random_.duration(std::chrono::milliseconds(1), lake_.longest_delay_);
        lake_.simulation_.schedule_after(delay, EventKind::disk, {process_, nullptr}, HeldWork(work));
    }

    Result<lake::LoadedTable> load(const std::string& table) override {
        return with_faults(lake_.catalog_->load(table));
    }
    Result<lake::LoadedTable> create(const std::string& table, const std::string& request) override {
        return with_faults(lake_.catalog_->create(table, request));
    }

    Result<std::string> commit(const std::string& table, const std::string& request) override {
        const auto apply = [&lake = lake_, table, request] {
            auto committed = lake.catalog_->commit(table, request);
            lake.simulation_.count(committed ? "table commits" : "table conflicts");
            return committed;
        };
        if (!lake_.fails() && (lake_.is_healed_ || !lake_.random_.chance(50))) return apply();
        if (lake_.random_.chance(300)) {
            static_cast<void>(apply());
        } else if (lake_.random_.coin()) {
            lake_.simulation_.schedule_after(lake_.random_.duration({}, std::chrono::seconds(5)), EventKind::world, {},
                                             [apply] { static_cast<void>(apply()); });
        }
        return lake_outage();
    }

 private:
    Result<lake::LoadedTable> with_faults(Result<lake::LoadedTable> table) {
        if (lake_.fails()) return lake_outage();
        if (table) table->files = std::make_shared<FaultyFiles>(lake_, table->files);
        return table;
    }

    SimLake& lake_;
    const Incarnation process_;
};

SimLake::SimLake(Simulation& simulation) : simulation_(simulation) {
    const Result<> created = disk_.create_directories("/lake");
    MOLDAU_ASSERT(created.has_value());
    catalog_ = lake::open_directory_catalog(disk_, "/lake", "moldau", surroundings());
}

lake::Surroundings SimLake::surroundings() {
    return {[this] { return clock_.wall_time(); }, [this] { return random_.next(); }};
}

std::shared_ptr<LakeAccess> SimLake::connect(Incarnation process) {
    return std::make_shared<Access>(*this, process);
}

void SimLake::begin_faults() {
    if (is_healed_) return;
    failures_per_mille_ = random_.chance(600) ? 0 : random_.coin() ? 1000 : 200;
    simulation_.schedule_after(random_.duration(std::chrono::milliseconds(100), std::chrono::seconds(10)),
                               EventKind::world, {}, [this] { begin_faults(); });
}

void SimLake::heal() {
    is_healed_ = true;
    longest_delay_ = std::min<Duration>(longest_delay_, std::chrono::milliseconds(200));
}

Result<TableRows> SimLake::read(const std::string& table) {
    TableRows rows;
    const Result<lake::LoadedTable> loaded = catalog_->load(table);
    if (!loaded) return loaded.error().code == Errc::not_found ? Result<TableRows>() : std::unexpected(loaded.error());
    MOLDAU_TRY(metadata, iceberg::parse_metadata(loaded->metadata));
    if (metadata.current_snapshot() == nullptr) return rows;
    MOLDAU_TRY(list, loaded->files->get(metadata.current_snapshot()->manifest_list));
    MOLDAU_TRY(manifests, iceberg::read_manifest_list(list));
    std::vector<std::string> locations;
    for (const iceberg::ManifestFile& manifest : manifests) {
        MOLDAU_TRY(content, loaded->files->get(manifest.location));
        MOLDAU_CHECK(iceberg::read_manifest(manifest, content, [&](const iceberg::DataFile& file, const auto&) {
            rows.count += file.rows;
            locations.push_back(file.location);
        }));
    }
    for (const std::string& location : locations) {
        MOLDAU_TRY(file, loaded->files->get(location));
        count_values(file, rows.values);
    }
    return rows;
}

}  // namespace moldau::sim
