#pragma once
// XXH3, 64 bits, without seed: Apache Kafka stores such hashes of a group's topics. Any length; no streaming.

#include <cstdint>

#include <moldau/base/bytes.h>

namespace moldau::coordinator {

std::uint64_t xxh3(ByteView input);

}  // namespace moldau::coordinator
