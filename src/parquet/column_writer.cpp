// The numbers of Thrift's fields and enumerations are those of parquet.thrift.

#include "column_writer.h"

#include <bit>
#include <memory>

#include <zstd.h>

namespace moldau::parquet {
namespace {

constexpr std::size_t max_page_bytes = 1 << 20;
constexpr std::size_t max_page_values = 20'000;
constexpr std::size_t max_dictionary_bytes = 1 << 20;
constexpr std::size_t dictionary_entry_overhead_bytes = 72;
constexpr int zstd_level = 1;

constexpr std::int32_t plain_encoding = 0;
constexpr std::int32_t rle_encoding = 3;
constexpr std::int32_t dictionary_encoding = 8;
constexpr std::int32_t zstd_codec = 6;
constexpr std::int32_t data_page_type = 0;
constexpr std::int32_t dictionary_page_type = 2;

void append_sized(Bytes& to, ByteView bytes) {
    append_little_endian(to, bytes.size(), 4);
    to.insert(to.end(), bytes.begin(), bytes.end());
}

void append_levels(Bytes& to, std::span<const std::uint32_t> levels, std::uint32_t highest) {
    if (highest == 0) return;
    Bytes runs;
    append_runs(runs, levels, static_cast<unsigned>(std::bit_width(highest)));
    append_sized(to, runs);
}

}  // namespace

ColumnWriter::ColumnWriter(const Field& field, std::vector<std::string> path, Levels highest)
    : id_(field.id),
      storage_(storage_of(field)),
      path_(std::move(path)),
      highest_(highest),
      statistics_(field.kind),
      uses_dictionary_(storage_.type == PhysicalType::bytes) {}

void ColumnWriter::add(const Value& value, Levels levels) {
    MOLDAU_ASSERT(value.is_null() == (levels.definition < highest_.definition));
    if (levels.repetition == 0 && (page_bytes_ >= max_page_bytes || definitions_.size() >= max_page_values)) end_page();
    if (highest_.repetition > 0) repetitions_.push_back(levels.repetition);
    definitions_.push_back(levels.definition);
    if (storage_.type == PhysicalType::bytes && !value.is_null()) return add_text(value);
    statistics_.add(value);
    if (value.is_null()) return;
    if (storage_.type == PhysicalType::fixed) return append_value(plain_, storage_, value);
    numbers_.push_back(bits_of(storage_, value));
}

void ColumnWriter::add_text(const Value& value) {
    const auto& text = std::get<std::string>(value.content);
    page_bytes_ += sizeof(std::uint32_t) + text.size();
    if (!uses_dictionary_ || pages_.empty()) append_sized(plain_, bytes_of(text));
    if (uses_dictionary_) {
        const auto [entry, is_new] = dictionary_.try_emplace(text, static_cast<std::uint32_t>(dictionary_.size()));
        indexes_.push_back(entry->second);
        if (!is_new) return statistics_.add_repeated();
        append_sized(dictionary_page_, bytes_of(text));
    }
    statistics_.add(value);
}

std::size_t ColumnWriter::memory_bytes() const {
    return pages_bytes_ + plain_.capacity() + numbers_.capacity() * sizeof(std::uint64_t) +
           2 * dictionary_page_.size() + dictionary_.size() * dictionary_entry_overhead_bytes +
           (repetitions_.capacity() + definitions_.capacity() + indexes_.capacity()) * sizeof(std::uint32_t);
}

std::int32_t ColumnWriter::encode_values(Bytes& body) {
    if (storage_.type == PhysicalType::boolean) {
        append_packed(body, std::vector<std::uint32_t>(numbers_.begin(), numbers_.end()), 1);
        return plain_encoding;
    }
    append_numbers(body, numbers_, storage_.size_bytes);
    // The first page decides: values that seldom repeat compress better without a dictionary.
    if (pages_.empty() && 10 * dictionary_page_.size() >= 9 * plain_.size()) {
        uses_dictionary_ = false;
        dictionary_page_ = Bytes();
    }
    if (!uses_dictionary_) {
        body.insert(body.end(), plain_.begin(), plain_.end());
        return plain_encoding;
    }
    dictionary_entries_ = dictionary_.size();
    const auto width = static_cast<std::uint8_t>(std::bit_width((dictionary_entries_ - 1) | 1));
    body.push_back(width);
    append_runs(body, indexes_, width);
    uses_dictionary_ = dictionary_page_.size() < max_dictionary_bytes;
    return dictionary_encoding;
}

void ColumnWriter::end_page() {
    MOLDAU_ASSERT(!definitions_.empty());
    Bytes body;
    append_levels(body, repetitions_, highest_.repetition);
    append_levels(body, definitions_, highest_.definition);
    Thrift details;
    details.i32(1, definitions_.size()).i32(2, encode_values(body)).i32(3, rle_encoding).i32(4, rle_encoding);
    append_page(pages_.emplace_back(), false, details, body);
    pages_bytes_ += pages_.back().capacity();
    for (auto* numbers : {&repetitions_, &definitions_, &indexes_}) numbers->clear();
    numbers_.clear();
    plain_.clear();
    page_bytes_ = 0;
    if (!uses_dictionary_) dictionary_ = decltype(dictionary_)();
}

void ColumnWriter::append_page(Bytes& to, bool is_dictionary, const Thrift& details, ByteView body) {
    const std::size_t bound = ZSTD_compressBound(body.size());
    const auto compressed = std::make_unique_for_overwrite<std::uint8_t[]>(bound);
    const std::size_t size = ZSTD_compress(compressed.get(), bound, body.data(), body.size(), zstd_level);
    MOLDAU_ASSERT(ZSTD_isError(size) == 0);
    Thrift header;
    header.i32(1, is_dictionary ? dictionary_page_type : data_page_type).i32(2, body.size()).i32(3, size);
    header.structure(is_dictionary ? 7 : 5, details);
    uncompressed_bytes_ += header.append_to(to) + body.size();
    to.insert(to.end(), compressed.get(), compressed.get() + size);
}

Thrift ColumnWriter::encode_statistics() const {
    Thrift encoded;
    encoded.i64(3, statistics_.nulls());
    const Value upper = statistics_.upper_bound();
    // Engines that order NaN after all numbers would skip its rows.
    if (upper.is_null() || statistics_.nans() > 0) return encoded;
    for (const auto& [id, bound] : {std::pair(5, upper), std::pair(6, statistics_.lower_bound())}) {
        Bytes bytes;
        append_value(bytes, storage_, bound);
        encoded.text(id, text_of(bytes));
    }
    const bool is_exact = storage_.type != PhysicalType::bytes;
    return encoded.boolean(7, is_exact).boolean(8, is_exact);
}

Thrift ColumnWriter::finish(Bytes& file) {
    end_page();
    const std::size_t start = file.size();
    std::vector encodings{plain_encoding, rle_encoding};
    if (dictionary_entries_ > 0) {
        encodings.push_back(dictionary_encoding);
        append_page(file, true, Thrift().i32(1, dictionary_entries_).i32(2, plain_encoding), dictionary_page_);
    }
    const std::size_t data_start = file.size();
    for (const Bytes& page : std::exchange(pages_, {})) file.insert(file.end(), page.begin(), page.end());

    Thrift metadata;
    metadata.i32(1, std::to_underlying(storage_.type)).list(2, encodings).list(3, path_).i32(4, zstd_codec);
    metadata.i64(5, statistics_.values()).i64(6, uncompressed_bytes_).i64(7, file.size() - start).i64(9, data_start);
    if (dictionary_entries_ > 0) metadata.i64(11, start);
    metadata.structure(12, encode_statistics());
    return Thrift().i64(2, 0).structure(3, metadata);
}

}  // namespace moldau::parquet
