#include <algorithm>

#include <moldau/tiering/copier.h>

namespace moldau::tiering {
namespace {

constexpr std::ptrdiff_t copier_bytes = 8;
/// The high four bits of this byte are the version of a UUID. Random ids have version 4, and 8 is for own layouts.
constexpr std::size_t version_byte = 6;
constexpr std::uint8_t version_mask = 0xf0;
constexpr std::uint8_t version_with_copier = 0x80;
/// They follow the sequence. A broker that has been replaced may read the incarnation of its successor.
constexpr unsigned random_bits = 24;

}  // namespace

Uuid new_segment_id(const Uuid& incarnation, std::uint64_t sequence, std::uint64_t random) {
    Uuid id = Uuid::from_halves(0, (sequence << random_bits) | (random >> (64 - random_bits)));
    std::copy_n(incarnation.bytes.begin(), copier_bytes, id.bytes.begin());
    id.bytes[version_byte] = static_cast<std::uint8_t>((id.bytes[version_byte] & ~version_mask) | version_with_copier);
    return id;
}

bool has_copier(const Uuid& id) {
    return (id.bytes[version_byte] & version_mask) == version_with_copier;
}

Uuid first_id_of_copier(Uuid id) {
    std::fill(id.bytes.begin() + copier_bytes, id.bytes.end(), 0);
    return id;
}

Uuid without_copier(Uuid id) {
    if (has_copier(id)) id.bytes[version_byte] ^= version_with_copier;
    return id;
}

void Copiers::add(const Uuid& id) {
    if (!has_copier(id) || contains(id)) return;
    remove(id);
    last_ids_.insert(id);
}

void Copiers::add_process(const Uuid& incarnation) {
    add(new_segment_id(incarnation, UINT64_MAX, UINT64_MAX));
}

void Copiers::add(const Copiers& other) {
    for (const Uuid& id : other.last_ids_) add(id);
}

void Copiers::remove(const Uuid& id) {
    const Uuid first = first_id_of_copier(id);
    const auto last = last_ids_.lower_bound(first);
    if (last != last_ids_.end() && first_id_of_copier(*last) == first) last_ids_.erase(last);
}

bool Copiers::contains(const Uuid& id) const {
    const auto last = last_ids_.lower_bound(id);
    return last != last_ids_.end() && first_id_of_copier(*last) == first_id_of_copier(id);
}

}  // namespace moldau::tiering
