#pragma once
// A table in a directory of a MemoryDisk, and what its manifests say about its rows.

#include <random>

#include <boost/json/serialize.hpp>
#include <gtest/gtest.h>

#include <moldau/base/json_reader.h>
#include <moldau/iceberg/manifest.h>
#include <moldau/lake/directory_catalog.h>
#include <moldau/lake/table_writer.h>

#include "support/memory_disk.h"

namespace moldau::lake {

using Outcome = Commit::Outcome;

class TableWorld {
 public:
    static constexpr std::int64_t day_ms = 86'400'000;
    static constexpr std::int32_t offset_id = 2;
    static inline const std::string folder = "/lake/space/t/metadata";

    explicit TableWorld(std::uint64_t seed = 1) : dice(seed) { EXPECT_TRUE(disk.create_directories("/lake")); }

    Result<std::unique_ptr<TableWriter>> open(Catalog& through) {
        return TableWriter::open(through, "t", "id", surroundings);
    }
    Result<std::unique_ptr<TableWriter>> open() { return open(*catalog); }

    static std::int64_t end_of(const Progress& progress) {
        return progress.offsets.empty() ? 0 : progress.offsets.at(0).value();
    }

    /// Adds the next `count` offsets of partition 0. Returns the progress after them.
    Result<Progress> fill(TableWriter& writer, std::int64_t count) const {
        const std::int64_t first = end_of(writer.progress());
        for (std::int64_t offset = first; offset < first + count; ++offset)
            MOLDAU_CHECK(writer.add_tombstone({0, Offset(offset), now}));
        return Progress{{{0, Offset(first + count)}}};
    }

    Result<Commit> run_round(std::int64_t count = 3) {
        MOLDAU_TRY(writer, open());
        MOLDAU_TRY(next, fill(*writer, count));
        return writer->commit(next);
    }

    iceberg::TableMetadata metadata() { return iceberg::parse_metadata(catalog->load("t").value().metadata).value(); }

    std::vector<iceberg::ManifestFile> manifests() {
        const iceberg::TableMetadata table = metadata();
        if (table.current_snapshot() == nullptr) return {};
        return iceberg::read_manifest_list(files->get(table.current_snapshot()->manifest_list).value()).value();
    }

    std::vector<std::pair<iceberg::DataFile, iceberg::Origin>> entries() {
        std::vector<std::pair<iceberg::DataFile, iceberg::Origin>> all;
        for (const iceberg::ManifestFile& manifest : manifests())
            EXPECT_TRUE(iceberg::read_manifest(
                manifest, files->get(manifest.location).value(),
                [&all](const auto& file, const auto& origin) { all.emplace_back(file, origin); }));
        return all;
    }

    static std::int64_t number_of(const std::string& bound) {
        std::int64_t number = 0;
        std::memcpy(&number, bound.data(), std::min(bound.size(), sizeof number));
        return number;
    }

    /// Checks that the files hold each offset below the table's once, and that each snapshot has its list. Returns
    /// that offset.
    std::int64_t expect_exact() {
        std::multimap<std::int64_t, std::int64_t> ranges;
        for (const auto& [file, origin] : entries()) {
            const std::int64_t first = number_of(file.lower_bounds.at(offset_id));
            EXPECT_EQ(number_of(file.upper_bounds.at(offset_id)), first + file.rows - 1);
            EXPECT_EQ(std::ssize(files->get(file.location).value()), file.size_bytes);
            ranges.emplace(first, file.rows);
        }
        std::int64_t next = 0;
        for (const auto& [first, rows] : ranges) EXPECT_EQ(first, std::exchange(next, first + rows));
        EXPECT_EQ(next, end_of(open().value()->progress()));
        for (const auto& [id, snapshot] : metadata().snapshots) EXPECT_TRUE(disk.has(snapshot.manifest_list));
        return next;
    }

    std::size_t count_files(const std::string& directory, std::string_view suffix = "") {
        const auto listed = disk.list(directory).value_or(std::vector<runtime::DirectoryEntry>());
        return std::ranges::count_if(listed, [suffix](const auto& entry) { return entry.name.ends_with(suffix); });
    }

    std::int64_t version() {
        EXPECT_TRUE(catalog->load("t"));
        return std::stoll(std::string(text_of(disk.content(folder + "/version-hint.text"))));
    }

    /// Adds a version as another engine would.
    void edit(const std::function<void(boost::json::object&)>& change) {
        boost::json::value json = parse_json(catalog->load("t").value().metadata).value();
        change(json.as_object());
        EXPECT_TRUE(files->put(fmt::format("{}/v{}.metadata.json", folder, version() + 1),
                               bytes_of(boost::json::serialize(json))));
    }

    void set_property(const char* name, const char* value) {
        edit([&](boost::json::object& table) { table["properties"].as_object()[name] = value; });
    }

    runtime::MemoryDisk disk;
    std::mt19937_64 dice;
    Timestamp now{20'000 * day_ms};
    Surroundings surroundings{[this] { return now; }, [this] { return dice(); }};
    std::unique_ptr<Catalog> catalog = open_directory_catalog(disk, "/lake", "space", surroundings);
    std::shared_ptr<Files> files = local_files(disk, "/lake/");
};

class TableTest : public testing::Test, public TableWorld {};

}  // namespace moldau::lake
