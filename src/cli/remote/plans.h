#pragma once
// The parsed arguments of the commands for a store of tiered segments.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace moldau::cli {

struct RemoteStore;

struct RemoteCommand {
    enum class Verb : std::uint8_t { check, list, orphans };
    Verb verb = Verb::check;
    std::string config{};
    std::vector<std::string> topics{};  ///< names and patterns; none: all
    bool shows_partitions = false;
    std::shared_ptr<const RemoteStore> store{};  ///< opened before the command runs
};

}  // namespace moldau::cli
