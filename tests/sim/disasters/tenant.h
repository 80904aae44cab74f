#pragma once
// The only client of one site. It writes records, offsets and schemas, and so knows what a restore must return. On the
// operator's shard.

#include <map>
#include <string>
#include <vector>

#include <moldau/backup/restore.h>
#include <moldau/client/latest_records.h>
#include <moldau/client/net_connector.h>

#include "grounds.h"

namespace moldau::sim {

/// A topic with one partition.
struct Holding {
    std::vector<std::string> values{};  ///< by offset
    Offset committed = no_offset;       ///< by its group, with the metadata "at OFFSET"
    std::int32_t schema_id = 0;
    std::string subject{};
};
using Holdings = std::map<std::string, Holding>;

struct RestoreRun {
    std::optional<backup::RestorePlan> plan{};
    std::optional<client::Outcome<>> outcome{};  ///< `nullopt` while it runs, and after an interruption

    /// Returns an empty text if the command's exit code would be 0.
    std::string failure() const;
};

class Tenant {
 public:
    Tenant(Grounds& grounds, Site& site, const runtime::World& world, SimRandom& random);

    Site& site() { return site_; }
    TopicId owner() const;
    bool is_locked_out() const;
    /// Does what `moldau remote new-generation` does. Requires: the site is locked out.
    runtime::Task<> begin_generation();
    /// Does what `moldau remote forget --accept-loss` does.
    void forget(TopicId other);
    /// Returns null if the store has no backup of this owner.
    const WrittenBackup* newest_backup() const;
    /// Drops the connections. Requires: no call is in flight.
    void reconnect();

    runtime::Task<> sleep(Duration time);
    /// Runs `action` between two events.
    runtime::Task<> act(std::function<void()> action);
    /// Waits until all nodes agree on the metadata, and all replicas are in sync.
    runtime::Task<> settle();

    runtime::Task<> create(std::string topic, std::int32_t schema_id);
    runtime::Task<> write(std::string topic);
    runtime::Task<> remove(std::string topic);
    /// With `nullopt`, deletes the subject's version for good.
    runtime::Task<> set_schema(std::string subject, std::optional<std::int32_t> id);
    /// Waits until the site's newest backup is complete and has all holdings.
    runtime::Task<> await_backup();

    /// Runs `moldau remote restore` once, for at most `limit`.
    runtime::Task<RestoreRun> restore(backup::RestoreOptions options, std::optional<Duration> limit = std::nullopt);
    /// Breaks a promise unless the topic has exactly this content.
    runtime::Task<> verify(std::string topic, Holding expected);
    runtime::Task<> verify_all();
    runtime::Task<std::vector<std::string>> read(std::string topic);

    Holdings holdings{};

 private:
    runtime::Task<> insist(std::function<runtime::Task<client::Outcome<>>()> attempt);
    runtime::Task<> produce(std::string topic, std::string key, std::optional<std::string> value);
    runtime::Task<> commit(std::string group, std::string topic, Offset offset);
    runtime::Task<client::Outcome<>> try_to_verify_group(std::string topic, Offset expected);
    runtime::Task<client::Outcome<>> try_to_read(std::string topic, std::vector<client::KeyedRecord>& records);
    bool is_backed_up(Offset mark) const;

    Grounds& grounds_;
    Site& site_;
    runtime::Shard& shard_;
    SimRandom& random_;
    client::NetConnector connector_;
    std::unique_ptr<client::Session> session_;
    RestoreRun run_;
};

}  // namespace moldau::sim
