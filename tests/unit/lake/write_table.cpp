// Usage: write_table ROOT TABLE. Writes rounds into ROOT/moldau/TABLE as the words on standard input say; see
// iceberg_checks.py. Ends with status 1 at the first error.

#include <random>

#include <moldau/lake/directory_catalog.h>
#include <moldau/lake/table_writer.h>
#include <moldau/posix/disk.h>

#include "support/value_words.h"

namespace moldau::lake {
namespace {

using parquet::read_value;
using parquet::read_word;
using parquet::Value;
using Values = std::vector<Value>;

std::optional<ByteView> bytes_in(const Value& value) {
    return value.is_null() ? std::nullopt : std::optional(bytes_of(std::get<std::string>(value.content)));
}

class Script {
 public:
    Script(runtime::Disk& disk, const std::string& root, std::string table)
        : catalog_(open_directory_catalog(disk, root, "moldau", surroundings_)), table_(std::move(table)) {}

    Result<> run() {
        for (std::string command; std::cin >> command;) {
            if (writer_ == nullptr) {
                MOLDAU_TRY(opened, TableWriter::open(*catalog_, table_, "topic", surroundings_));
                writer_ = std::move(opened);
                next_ = writer_->progress();
            }
            MOLDAU_CHECK(command == "schema" ? add_schema() : command == "commit" ? commit() : add_record());
        }
        return {};
    }

 private:
    Result<> add_schema() {
        MOLDAU_TRY(columns, writer_->add_columns(parquet::read_field().children));
        schemas_.push_back(std::move(columns));
        return {};
    }

    /// The content is the values of a row, the reason for a bad row, or null for a tombstone.
    Result<> add_record() {
        const auto schema = read_word<std::size_t>();
        const Timestamp timestamp(read_word<std::int64_t>());
        const Value key = read_value();
        const Value raw = read_value();
        const auto header_parts = std::get<Values>(read_value().content);
        Value content = read_value();
        std::vector<Header> headers;
        for (std::size_t i = 0; i < header_parts.size(); i += 2)
            headers.push_back({text_of(*bytes_in(header_parts[i])), bytes_in(header_parts[i + 1])});
        const Record record{0, next_.offsets[0], timestamp, bytes_in(key), bytes_in(raw), headers};
        ++next_.offsets[0];
        if (content.is_null()) return writer_->add_tombstone(record);
        if (const auto* reason = std::get_if<std::string>(&content.content))
            return writer_->add_bad_row(record, *reason);
        MOLDAU_CHECK(
            writer_->add_row(record, *schemas_.at(schema), std::move(std::get<Values>(content.content)), false));
        return {};
    }

    Result<> commit() {
        MOLDAU_TRY(result, writer_->commit(next_));
        if (result.upkeep_failure) return std::unexpected(*result.upkeep_failure);
        if (result.outcome != Commit::Outcome::committed) return fail(Errc::exists, "the rows were not committed");
        schemas_.clear();
        writer_.reset();
        return {};
    }

    std::random_device device_;
    Surroundings surroundings_{
        [] { return Timestamp(std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1)); },
        [this] { return std::uniform_int_distribution<std::uint64_t>()(device_); }};
    std::unique_ptr<Catalog> catalog_;
    std::string table_;
    std::unique_ptr<TableWriter> writer_;
    std::vector<std::shared_ptr<const Columns>> schemas_;
    Progress next_;
};

}  // namespace
}  // namespace moldau::lake

int main(int count, char** arguments) {
    if (count != 3) return 2;
    std::ios::sync_with_stdio(false);
    moldau::posix::PosixDisk disk;
    const moldau::Result<> result = moldau::lake::Script(disk, arguments[1], arguments[2]).run();
    if (!result) std::cerr << result.error().message << '\n';
    return result ? 0 : 1;
}
