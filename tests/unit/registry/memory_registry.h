#pragma once
// Registries on virtual time over one log in memory.

#include <map>
#include <support/manual_shard.h>

#include <moldau/base/json_reader.h>

#include "rest/api.h"

namespace moldau::registry {

struct MemoryLog {
    std::map<std::int64_t, Record> records;  ///< by offset
    std::int64_t end = 0;
    bool honours_condition = true;
    bool is_available = true;
    unsigned fault_percent = 0;  ///< of requests that are lost or late, and of responses that are lost

    void add(Record record) { records.emplace(end++, std::move(record)); }
    /// Keeps the last record of each key, unless it is a tombstone.
    void compact() {
        std::map<std::string, std::int64_t> last;
        for (const auto& [offset, record] : records) last[record.key] = offset;
        std::erase_if(records,
                      [&](const auto& each) { return last[each.second.key] != each.first || !each.second.value; });
    }
    bool append(Offset expected_end, const std::vector<Record>& batch) {
        if (honours_condition && expected_end.value() != end) return false;
        for (const Record& record : batch) add(record);
        return true;
    }
};

class MemoryTopic final : public Topic {
 public:
    MemoryTopic(runtime::Shard& shard, MemoryLog& log) : shard_(shard), log_(log) {}

    runtime::Task<Outcome<Page>> read(Offset from) override {
        if (!co_await travel()) co_return lost();
        Page page{.next = Offset(std::min(from.value() + max_page_records, log_.end)), .end = Offset(log_.end)};
        for (auto at = log_.records.lower_bound(from.value()); at != log_.records.lower_bound(page.next.value()); ++at)
            page.records.emplace_back(Offset(at->first), at->second);
        if (!co_await travel()) co_return lost();
        co_return page;
    }
    runtime::Task<Outcome<>> prove_current() override { return prepare_writes(); }
    runtime::Task<Outcome<>> prepare_writes() override {
        if (!co_await travel()) co_return lost();
        co_return Outcome<>();
    }
    runtime::Task<Outcome<Appended>> append(Offset expected_end, std::span<const Record> records) override {
        const std::vector<Record> batch(records.begin(), records.end());
        if (!co_await travel()) {
            // The request may arrive long after its sender has given up.
            if (log_.is_available && shard_.random().below(2) == 0)
                shard_.timers().add(shard_.now() + delay(20'000),
                                    [&log = log_, expected_end, batch] { log.append(expected_end, batch); });
            co_return lost();
        }
        const bool is_appended = log_.append(expected_end, batch);
        if (!co_await travel()) co_return lost();
        co_return is_appended ? Appended::committed : Appended::conflict;
    }
    void close() override { is_closed_ = true; }

 private:
    static constexpr std::int64_t max_page_records = 1000;
    static std::unexpected<Problem> lost() { return problem(Code::no_leader, "lost"); }
    runtime::Duration delay(std::uint64_t max_us) {
        return std::chrono::microseconds(1 + shard_.random().below(max_us));
    }

    /// Returns whether a message arrives.
    runtime::Task<bool> travel() {
        co_await runtime::sleep_until(shard_, shard_.now() + delay(2000));
        co_return !is_closed_ && log_.is_available && shard_.random().below(100) >= log_.fault_percent;
    }

    runtime::Shard& shard_;
    MemoryLog& log_;
    bool is_closed_ = false;
};

class ListedRights final : public http::Users {
 public:
    /// By topic; "" is the cluster. Any right implies Describe. `nullopt`: ACLs are off.
    std::optional<std::multimap<std::string, http::Operation, std::less<>>> rights;

    runtime::Task<std::optional<http::Principal>> log_in(http::Caller /*caller*/) override {
        co_return http::Principal{};
    }
    runtime::Task<bool> allows(http::Principal /*principal*/, http::Operation operation,
                               std::optional<std::string> topic) override {
        co_return !rights || std::ranges::any_of(*rights, [&](const auto& right) {
            return right.first == topic.value_or("") && right.second == operation;
        });
    }
    runtime::Task<TopicFilter> visible_topics(http::Principal /*principal*/) override {
        if (!rights) co_return nullptr;
        co_return [this](std::string_view topic) { return rights->contains(topic); };
    }
};

struct Reply {
    unsigned status = 0;
    std::string body;

    std::int64_t number(std::string_view name) const {
        return integer_member(parse_json(body).value_or(nullptr), name).value_or(-1);
    }
    std::string text(std::string_view name) const {
        return std::string(string_member(parse_json(body).value_or(nullptr), name).value_or(""));
    }
    std::int64_t id() const { return number("id"); }
    std::int64_t error() const { return number("error_code"); }
};

inline runtime::Task<void> await_and_set(runtime::Task<void> task, bool& is_done) {
    co_await std::move(task);
    is_done = true;
}

/// Runs the shard until `task` has ended.
inline void run_to_end(runtime::ManualShard& shard, runtime::Task<void> task) {
    bool is_done = false;
    runtime::spawn(shard, await_and_set(std::move(task), is_done));
    // NOLINTNEXTLINE(bugprone-infinite-loop): the task sets it
    while (!is_done) shard.advance(std::chrono::milliseconds(5));
}

struct MemoryRegistry {
    MemoryRegistry(runtime::ManualShard& on, MemoryLog& log) : shard(on), topic(on, log) { replica.start(); }
    ~MemoryRegistry() {
        run_to_end(shard, replica.stop());
        replica.store().check_invariants();
    }

    runtime::Task<Reply> send(http::Method method, std::string target, std::string body = {}) {
        http::Request request{.method = method, .body = std::move(body)};
        request.set_target(target);
        const http::Principal principal;
        http::Response response = co_await api.serve(principal, std::move(request));
        co_return Reply{response.status, std::move(response.body)};
    }
    static runtime::Task<void> store_reply(runtime::Task<Reply> task, Reply& reply) {
        reply = co_await std::move(task);
    }
    Reply call(http::Method method, const std::string& target, const std::string& body = {}) {
        Reply reply;
        run_to_end(shard, store_reply(send(method, target, body), reply));
        return reply;
    }

    runtime::ManualShard& shard;
    MemoryTopic topic;
    Replica replica{shard, topic};
    ListedRights users;
    Api api{replica, users};
};

/// Returns an Avro record with the fields in `fields`, as JSON without brackets.
inline std::string avro_record(std::string_view name, std::string_view fields = {}) {
    return fmt::format(R"({{"type":"record","name":"{}","fields":[{}]}})", name, fields);
}

/// Returns the body of a request. `more`: further members, as JSON without braces.
inline std::string body_with(std::string_view schema, std::string_view more = {}) {
    Json json;
    json.begin_object().field("schema", schema);
    if (!more.empty()) json.json(more);
    return json.end_object().take();
}

}  // namespace moldau::registry
