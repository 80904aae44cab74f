#include <algorithm>

#include <moldau/base/plural.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/table_requests.h>

namespace moldau::client {

using runtime::Task;

namespace {

constexpr std::chrono::milliseconds flush_poll_interval{200};

bool has_caught_up(const TableReport& report, const TableStatus& before) {
    return std::ranges::all_of(before.lacking, [&report](const auto& each) {
        const auto next = report.offsets.find(each.first);
        return each.second.count() == 0 || (next != report.offsets.end() && next->second >= each.second.end);
    });
}

std::unexpected<Failure> not_flushed(const TableStatus& status, std::string_view reason) {
    const std::string count =
        status.lag() > 0 ? fmt::format("lacks up to {}", counted(*status.lag(), "record")) : "may lack records";
    return failed(FailureKind::other,
                  fmt::format("the table of topic '{}' {}: {}", status.table.topic, count, visible(reason)));
}

Task<Outcome<>> set_request(Session& session, std::string topic, std::string_view key, std::string value) {
    const KeyValues add{{std::string(key), std::move(value)}};
    co_return co_await change_configs(session, {ConfigEntity::Kind::topic, std::move(topic)}, add, {}, false);
}

/// A failure does not count, because a request that stays has no further effect.
Task<void> remove_request(Session& session, std::string topic, std::string_view key) {
    const std::vector<std::string> remove{std::string(key)};
    static_cast<void>(
        co_await change_configs(session, {ConfigEntity::Kind::topic, std::move(topic)}, {}, remove, false));
}

Task<Outcome<>> await_resumption(Session& session, TableStatus before) {
    const runtime::TimePoint deadline = session.shard().now() + table_flush_timeout;
    GroupClient groups(session, [](const std::string&) {});
    TableReport last = before.report;
    while ((last.time == before.report.time || !last.has_tried_resuming) && session.shard().now() < deadline) {
        co_await runtime::sleep_until(session.shard(), session.shard().now() + flush_poll_interval);
        CLI_CO_TRY(report, co_await fetch_table_report(groups, before.table));
        last = std::move(report);
    }
    if (last.state == table_state::running) co_return Outcome<>();
    co_return failed(FailureKind::other, fmt::format("the table of topic '{}' is {}: {}", before.table.topic,
                                                     visible(last.state), visible(last.reason)));
}

Task<Outcome<>> await_flush(Session& session, TableStatus before, runtime::TimePoint deadline) {
    GroupClient groups(session, [](const std::string&) {});
    while (true) {
        CLI_CO_TRY(report, co_await fetch_table_report(groups, before.table));
        if (has_caught_up(report, before)) co_return Outcome<>();
        if (report.time != before.report.time && !report.reason.empty()) co_return not_flushed(before, report.reason);
        if (session.shard().now() >= deadline)
            co_return not_flushed(before, "it has not caught up in time, or waits for an open transaction");
        co_await runtime::sleep_until(session.shard(), session.shard().now() + flush_poll_interval);
    }
}

Outcome<> check_flushable(const TableStatus& status, bool asks_writer) {
    const TableReport& report = status.report;
    // The lag of a paused table is that of its last good report. The table may be gone by now.
    if (status.lag() == 0 && (report.state != table_state::paused || report.uuid.empty())) return {};
    if (status.lag() == 0 || report.state == table_state::unknown) return not_flushed(status, report.reason);
    if (!status.lag()) return not_flushed(status, "a partition does not respond");
    if (!asks_writer && !report.reason.empty()) return not_flushed(status, report.reason);
    return {};
}

}  // namespace

Task<std::map<std::string, Failure>> flush_each_table(Session& session, std::vector<TableStatus> tables,
                                                      std::optional<runtime::Duration> timeout) {
    const runtime::TimePoint deadline = session.shard().now() + timeout.value_or(runtime::Duration());
    std::map<std::string, Failure> failures;
    std::vector<TableStatus> asked;
    for (TableStatus& status : tables) {
        if (const Outcome<> checked = check_flushable(status, timeout.has_value()); !checked) {
            failures[status.table.topic] = checked.error();
            continue;
        }
        if (status.lag() == 0 || !timeout) continue;
        const Outcome<> requested = co_await set_request(session, status.table.topic, metadata::table_flush_key,
                                                         fmt::to_string(session.shard().clock().wall_time().value()));
        if (requested) {
            asked.push_back(std::move(status));
        } else {
            failures[status.table.topic] =
                not_flushed(status, "it cannot be flushed: " + requested.error().message).error();
        }
    }
    for (const TableStatus& status : asked) {
        const Outcome<> flushed = co_await await_flush(session, status, deadline);
        if (!flushed) failures[status.table.topic] = flushed.error();
        co_await remove_request(session, status.table.topic, metadata::table_flush_key);
    }
    co_return failures;
}

Task<Outcome<>> flush_tables(Session& session, std::vector<TableStatus> tables, runtime::Duration timeout) {
    const auto failures = co_await flush_each_table(session, std::move(tables), timeout);
    if (failures.empty()) co_return Outcome<>();
    co_return std::unexpected(failures.begin()->second);
}

Task<Outcome<>> resume_table(Session& session, TableStatus status, std::string offsets) {
    if (status.report.state == table_state::running && offsets.empty()) co_return Outcome<>();
    if (status.report.state == table_state::running)
        co_return failed(FailureKind::other,
                         "the table is running and has offsets of its own, so --offsets has no effect");
    const std::string request = offsets.empty() ? status.table.name : status.table.name + " " + offsets;
    CLI_CO_CHECK(co_await set_request(session, status.table.topic, metadata::table_resume_key, request));
    const Outcome<> resumed = co_await await_resumption(session, status);
    co_await remove_request(session, status.table.topic, metadata::table_resume_key);
    co_return resumed;
}

}  // namespace moldau::client
