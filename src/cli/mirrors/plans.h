#pragma once
// The parsed arguments of the commands for mirrors.

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <moldau/runtime/transport.h>

#include "../moment.h"

namespace moldau::cli {

struct ClientSecurity;

struct MirrorCommand {
    enum class Verb : std::uint8_t {
        create,
        alter,
        list,
        describe,
        verify,
        remove,
        pause,
        resume,
        promote,
        failover,
        switch_roles,
        attach,
        restore,
        rejoin,
        tails
    };
    Verb verb = Verb::list;
    std::string name{};
    std::vector<std::string> topics{};  ///< names and patterns; none: all
    std::map<std::string, std::optional<std::string>>
        settings{};  ///< of create, alter and rejoin; `nullopt`: the default
    bool executes = false;
    bool shows_partitions = false;
    runtime::Duration wait = std::chrono::minutes(10);
    bool discards_remote = false;  ///< of restore
    bool accepts_loss = false;
    bool compares_records = false;  ///< of verify

    // Of tails.
    std::string target{};  ///< the topic that gets their records
    bool discards = false;
    bool accepts_repeats = false;
    std::optional<Moment> since{};  ///< leaves out the tails that were saved before

    // Of switch.
    bool cancels = false;
    std::string back{};  ///< the source's mirror of this cluster; empty: it has only one
    std::vector<runtime::Endpoint> source_bootstrap{};
    std::string source_config{};
    std::shared_ptr<const ClientSecurity> source_security{};  ///< read before the command connects
};

}  // namespace moldau::cli
