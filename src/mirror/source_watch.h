#pragma once
// Asks the source of each mirror for its brokers once a minute, and saves them. Every broker does so, because any may
// become the leader of a mirrored partition after the bootstrap servers have failed. On the first shard.

#include <map>
#include <string>

#include <moldau/background/scheduler.h>

#include "known_brokers.h"
#include "source.h"

namespace moldau::mirror {

class SourceWatch {
 public:
    SourceWatch(const node::Node& node, runtime::Disk& disk, Sessions& sessions, KnownBrokers& known)
        : node_(node), disk_(disk), sessions_(sessions), known_(known), scheduler_(sessions.shard()) {}

    /// The first call reads the file, and starts the work.
    runtime::Task<void> update(std::map<std::string, metadata::MirrorSettings> mirrors);
    /// Requires: the sessions are closed.
    runtime::Task<void> join() { return scheduler_.join(); }

 private:
    runtime::Task<void> run();
    runtime::Task<Outcome<>> ask(std::string mirror, metadata::MirrorSettings settings);
    runtime::Task<void> save();
    std::string path() const;

    const node::Node& node_;
    runtime::Disk& disk_;
    Sessions& sessions_;
    KnownBrokers& known_;
    std::map<std::string, metadata::MirrorSettings> mirrors_;
    std::string saved_;  ///< the content of the file
    bool is_started_ = false;
    bool has_changes_ = false;
    background::Scheduler scheduler_;
};

}  // namespace moldau::mirror
