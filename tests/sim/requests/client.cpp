#include "client.h"

#include <algorithm>

#include <moldau/base/log.h>
#include <moldau/protocol/messages/api_versions.h>

#include "request_writer.h"
#include "response_reader.h"
#include "rules.h"

namespace moldau::sim::requests {
namespace {

/// Added to the timeouts that a request names.
constexpr Duration response_timeout = std::chrono::minutes(2);

}  // namespace

Client::Client(Target& target, Outcomes& outcomes)
    : target_(target), outcomes_(outcomes), random_(target.simulation().split("requests")) {
    discover_apis(Port::broker);
    discover_apis(Port::controller);
    ports_["DescribeMirrors"].push_back(Port::broker);  // listed only for Moldau's client
    ports_["DescribeBalance"].push_back(Port::broker);
    ports_["DescribeRemoteLogs"].push_back(Port::broker);
    ports_["BackUpRecords"].push_back(Port::broker);
    ports_["ReportSynced"].push_back(Port::broker);
    for (const char* name : {"DescribeClients", "DescribeLag", "DescribePositions", "DescribeStanding"})
        ports_[name].push_back(Port::broker);
    ports_["RestoreRecords"].push_back(Port::broker);
    refresh();
}

void Client::discover_apis(Port port) {
    const Reply reply = target_.send(port, protocol::ApiVersionsRequest::api_key, 0, {}, response_timeout);
    if (!target_.run_until([&] { return *reply && **reply; }, response_timeout))
        throw Violation("no response to ApiVersions");
    protocol::Reader reader(reply->value().value());
    const auto response = protocol::ApiVersionsResponse::decode(reader, 0);
    for (const auto& api : response.api_keys) ports_[protocol::find_api(api.api_key)->name].push_back(port);
}

std::string_view Client::draw_api() {
    return std::next(ports_.begin(), random_.below(ports_.size()))->first;
}

void Client::refresh() {
    Subject subject = draw_subject(random_);
    for (const char* topic : {"t0", "t1", "t.2"}) {
        subject["topic"] = topic;
        play("CreateTopics NumPartitions=2 ReplicationFactor=1 Assignments[]=0 Configs[]=0 ValidateOnly=0", subject);
    }
    play("FindCoordinator KeyType=0;FindCoordinator KeyType=1;Metadata Topics[]=~", subject);
}

bool Client::play(std::string_view script, const Subject& subject, const Style& style) {
    bool has_succeeded = false;
    for (const std::string_view step : split(script, ';')) {
        const std::vector<std::string_view> words = split(step, ' ');
        Subject of_step = subject;
        for (const std::string_view assignment : std::span(words).subspan(1)) {
            const std::vector<std::string_view> sides = split(assignment, '=');
            of_step[std::string(sides.at(0))] = sides.at(1);
        }
        has_succeeded = send(words.front(), of_step, style);
    }
    return has_succeeded;
}

bool Client::send(std::string_view name, const Subject& subject, const Style& style) {
    const protocol::ApiInfo& api = *std::ranges::find(protocol::all_apis(), name, &protocol::ApiInfo::name);
    const std::vector<Port>& ports = ports_.at(name);
    Port port = ports[random_.below(ports.size())];
    if (const auto given = subject.find("port"); given != subject.end())
        port = given->second == "broker" ? ports.front() : ports.back();
    const auto version = static_cast<std::int16_t>(
        random_.between(style.uses_latest_version ? api.stable_version : api.min_version, api.stable_version));
    DrawnRequest request =
        draw_request({random_, facts_, target_.wall_time(), style.extreme_per_mille}, api, version, subject);
    log::debug("to port {}: {}", std::to_underlying(port), request.text);
    if (!request.has_response) {
        target_.send(port, api.key, version, std::move(request.body), std::chrono::seconds(1));
        return false;
    }
    if (name == "JoinGroup" || name == "ConsumerGroupHeartbeat" || name == "StreamsGroupHeartbeat")
        longest_rebalance_ms_ = std::max(longest_rebalance_ms_, request.wait_ms);
    const Duration wait = std::chrono::milliseconds(request.wait_ms);
    const Reply reply = target_.send(port, api.key, version, std::move(request.body), wait + response_timeout);
    pending_.push_back({api, version, port, subject, std::move(request.text), wait, reply});
    target_.run_until([&] { return reply->has_value(); }, style.wait);
    return collect();
}

bool Client::collect() {
    bool has_succeeded = false;
    for (const Pending& request : pending_) {
        has_succeeded = false;
        if (!*request.reply) continue;
        const Result<Bytes>& body = **request.reply;
        // Members wait for each other as long as any of them has asked for.
        const bool may_wait = (request.api.name == "JoinGroup" || request.api.name == "SyncGroup") &&
                              std::chrono::milliseconds(longest_rebalance_ms_) > response_timeout;
        if (!body && body.error().code == Errc::timed_out && may_wait) continue;
        if (!body) throw Violation(fmt::format("{}: {}", body.error().message, request.text));
        const auto error = read_response(*body, request.api, request.version, request.subject, facts_);
        if (!error) throw Violation(fmt::format("{}: {}", error.error().message, request.text));
        log::debug("response to {}: {}", request.api.name, *error);
        const std::string_view listener = request.port == Port::broker ? "broker" : "controller";
        ++outcomes_[fmt::format("{} ({})", request.api.name, listener)][*error];
        has_succeeded = *error == protocol::ErrorCode::none;
    }
    pending_.remove_if([](const Pending& request) { return request.reply->has_value(); });
    return has_succeeded;
}

void Client::pause(Duration time) {
    target_.run_until([] { return false; }, time);
    collect();
}

void Client::drain() {
    while (std::ranges::any_of(pending_, [](const Pending& request) { return request.wait < response_timeout; }))
        pause(std::chrono::seconds(1));
}

void Client::restart() {
    log::debug("restart");
    pending_.clear();
    target_.restart();
    refresh();
}

}  // namespace moldau::sim::requests
