// Writes tables without a broker, for tests/interop/iceberg_catalog_test.py. Its argument is a node's properties file.
// Each line of input is a command. All but the last print "done …" or "failed CODE: MESSAGE":
//
//   append TABLE ROUNDS ROWS VERSION   commits ROWS rows in each round, with version 1 or 2 of the schema
//   cancel                             cancels the catalog, also during an append

#include <array>
#include <cstdlib>
#include <iostream>
#include <random>
#include <sstream>
#include <thread>

#include <fmt/format.h>

#include <moldau/lake/directory_catalog.h>
#include <moldau/lake/settings.h>
#include <moldau/lake/table_writer.h>
#include <moldau/posix/disk.h>
#include <moldau/posix/private_files.h>
#include <moldau/posix/wall_time.h>

namespace moldau::lake {
namespace {

using parquet::Kind;
using parquet::Value;
using Values = std::vector<Value>;

constexpr std::int64_t first_timestamp_ms = 1'704'067'200'000;
constexpr std::int64_t hour_ms = 3'600'000;

Surroundings real_surroundings() {
    const auto device = std::make_shared<std::random_device>();
    return {posix::wall_time, [device] { return std::uniform_int_distribution<std::uint64_t>()(*device); }};
}

/// The second version widens two columns and adds two.
std::vector<parquet::Field> fields_of(int version) {
    std::vector<parquet::Field> fields{
        {.name = "id", .kind = version == 1 ? Kind::int32 : Kind::int64},
        {.name = "name", .kind = Kind::string},
        {.name = "price", .kind = Kind::decimal, .precision = version == 1 ? 9 : 20, .scale = 2}};
    if (version == 1) return fields;
    fields.push_back({.name = "tags", .kind = Kind::list, .children = {{.name = "element", .kind = Kind::string}}});
    fields.push_back({.name = "sizes",
                      .kind = Kind::map,
                      .children = {{.name = "key", .kind = Kind::string}, {.name = "value", .kind = Kind::float64}}});
    return fields;
}

Result<> add_record(TableWriter& writer, const Columns& columns, std::int64_t offset, int version) {
    const std::string name = fmt::format("näme-{}", offset);
    const std::array headers{Header{"origin", bytes_of(name)}};
    Record record{.offset = Offset(offset),
                  .timestamp = Timestamp(first_timestamp_ms + (offset * hour_ms)),
                  .key = bytes_of(name),
                  .headers = headers};
    if (offset % 10 == 8) return writer.add_tombstone(record);
    record.value = bytes_of(name);
    if (offset % 10 == 7) return writer.add_bad_row(record, "bad");
    Values values{{parquet::Int128{offset}}, {name}, {parquet::Int128{-offset}}};
    if (version == 2) {
        values.push_back({Values(offset % 3, Value{name})});
        values.push_back({Values{{std::string("half")}, {static_cast<double>(offset) / 2}}});
    }
    MOLDAU_CHECK(writer.add_row(record, columns, std::move(values), false));
    return {};
}

/// Returns the outcome and the table's next offset.
Result<std::string> run_round(Catalog& catalog, const std::string& table, int rows, int version) {
    MOLDAU_TRY(writer, TableWriter::open(catalog, table, "topic-id", real_surroundings()));
    Progress next = writer->progress();
    const std::int64_t first = next.offsets.emplace(0, Offset(0)).first->second.value();
    MOLDAU_TRY(columns, writer->add_columns(fields_of(version)));
    for (int row = 0; row < rows; ++row) MOLDAU_CHECK(add_record(*writer, *columns, first + row, version));
    next.offsets[0] = Offset(first + rows);
    MOLDAU_TRY(commit, writer->commit(next));
    if (commit.upkeep_failure) return std::unexpected(std::move(*commit.upkeep_failure).within("upkeep"));
    if (commit.outcome == Commit::Outcome::expired) return "expired";
    return fmt::format("{} {}", commit.outcome == Commit::Outcome::committed ? "committed" : "overtaken",
                       writer->progress().offsets.at(0).value());
}

void report(const Result<std::string>& outcome) {
    if (outcome) {
        std::cout << "done " << *outcome << std::endl;
    } else {
        std::cout << "failed " << to_string(outcome.error().code) << ": " << outcome.error().message << std::endl;
    }
}

void append(Catalog& catalog, const std::string& line) {
    std::string command;
    std::string table;
    int rounds = 0;
    int rows = 0;
    int version = 0;
    std::istringstream(line) >> command >> table >> rounds >> rows >> version;
    Result<std::string> outcome;
    for (int round = 0; outcome && round < rounds; ++round) outcome = run_round(catalog, table, rows, version);
    report(outcome);
}

Result<std::string> serve(const std::string& path) {
    const security::Host host{
        .read_file = [](const std::string& file) { return posix::read_small_file(file, 1 << 20); },
        // No credentials of this machine take part.
        .variable = [](const std::string& /*name*/) { return std::optional<std::string>(); },
        .wall_time = posix::wall_time};
    MOLDAU_TRY(text, host.read_file(path));
    MOLDAU_TRY(file, parse_properties(text));
    MOLDAU_TRY(settings, read_catalog_settings(file, host));
    posix::PosixDisk disk;
    MOLDAU_TRY(catalog, settings.directory.empty() ? open_rest_catalog(settings, disk, host)
                                                   : open_directory_catalog(disk, settings.directory,
                                                                            settings.name_space, real_surroundings()));
    std::jthread worker;
    for (std::string line; std::getline(std::cin, line);) {
        if (line == "cancel") {
            catalog->cancel();
        } else {
            worker = {};
            worker = std::jthread([&catalog, line] { append(*catalog, line); });
        }
    }
    return "all";
}

}  // namespace
}  // namespace moldau::lake

int main(int argc, char** argv) {
    if (argc != 2) return EXIT_FAILURE;
    moldau::lake::report(moldau::lake::serve(argv[1]));
}
