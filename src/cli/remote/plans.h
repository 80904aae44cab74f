#pragma once
// The parsed arguments of the commands for a store of tiered segments.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <moldau/runtime/time.h>

#include "../moment.h"

namespace moldau::cli {

struct RemoteStore;

struct RemoteCommand {
    enum class Verb : std::uint8_t { check, list, orphans, restore, verify, forget, new_generation };
    Verb verb = Verb::check;
    std::string config{};
    std::vector<std::string> topics{};  ///< names and patterns; none: all
    bool shows_partitions = false;
    bool shows_backups = false;
    std::string
        backup{};  ///< a cluster id, or an owner, perhaps with a time; empty: the only cluster that can be meant
    std::optional<Moment> at{};
    std::string new_name{};
    std::vector<std::pair<std::string, std::string>> settings{};
    bool begins_after_gaps = false;
    bool takes_all_segments = false;
    bool accepts_loss = false;
    bool executes = false;
    std::optional<runtime::Duration> wait{};
    std::shared_ptr<const RemoteStore> store{};  ///< opened before the command runs
};

}  // namespace moldau::cli
