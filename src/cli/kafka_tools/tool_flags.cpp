#include "kafka_tools/tool_flags.h"

#include <algorithm>

#include <fmt/ranges.h>

#include <moldau/base/number.h>
#include <moldau/posix/private_files.h>

#include "arguments/values.h"

namespace moldau::cli {
namespace {

/// Set-up scripts rely on the tools to wait a minute for a broker that is starting.
constexpr std::chrono::seconds tool_timeout(60);
constexpr std::size_t max_tool_file_bytes = std::size_t{256} << 20;

}  // namespace

ToolFlags::ToolFlags(const Words& arguments) {
    for (const std::string& word : arguments) {
        const std::size_t equals = word.find('=');
        if (!word.starts_with("--") && !flags_.empty() && !flags_.back().second) {
            flags_.back().second = word;
        } else if (equals == std::string::npos) {
            flags_.emplace_back(word, std::nullopt);
        } else {
            flags_.emplace_back(word.substr(0, equals), word.substr(equals + 1));
        }
    }
}

ToolFlags::ToolFlags(const Words& arguments, FlagNames switches) {
    for (auto word = arguments.begin(); word != arguments.end(); ++word) {
        if (!word->starts_with('-')) {
            operands_.push_back(*word);
            continue;
        }
        const std::size_t equals = word->find('=');
        auto& [name, value] = flags_.emplace_back(word->substr(0, equals), std::nullopt);
        if (name.size() > 2 && !name.starts_with("--")) name.insert(0, "-");
        if (equals != std::string::npos) {
            value = word->substr(equals + 1);
        } else if (std::ranges::count(switches, name) > 0) {
            value = "";
        } else if (word + 1 != arguments.end() && !word[1].starts_with("--")) {
            value = *++word;
        }
    }
    needs_values_ = true;
}

bool ToolFlags::has(FlagNames names) const {
    return std::ranges::any_of(flags_, [names](const auto& flag) { return std::ranges::count(names, flag.first) > 0; });
}

Words ToolFlags::take(FlagNames names) {
    Words values;
    std::erase_if(flags_, [&](const auto& flag) {
        if (std::ranges::count(names, flag.first) == 0) return false;
        if (needs_values_ && !flag.second) mistake_ = flag.first + " needs a value";
        values.push_back(flag.second.value_or(""));
        return true;
    });
    return values;
}

std::optional<std::string> ToolFlags::take_one(FlagNames names) {
    Words values = take(names);
    if (values.empty()) return std::nullopt;
    if (values.size() > 1) mistake_ = fmt::format("{} may be given only once", fmt::join(names, " or "));
    return std::move(values.front());
}

Result<std::optional<std::int64_t>> ToolFlags::take_number(std::string_view name) {
    const std::optional<std::string> text = take_one({name});
    const auto number = text.and_then(parse_number<std::int64_t>);
    if (text && !number) return fail(Errc::invalid, fmt::format("{}: '{}' is not a whole number", name, *text));
    return number;
}

Result<std::string> ToolFlags::take_file(std::string_view name) {
    const std::string path = take_one({name}).value_or("");
    if (path.empty()) return fail(Errc::invalid, fmt::format("{} FILE is required", name));
    return posix::read_small_file(path, max_tool_file_bytes);
}

Result<std::string> ToolFlags::take_action(FlagNames actions) {
    Words given;
    for (const std::string_view action : actions)
        if (take_switch(action)) given.emplace_back(action.substr(2));
    if (given.size() != 1)
        return fail(Errc::invalid, fmt::format("exactly one of {} is required", fmt::join(actions, ", ")));
    return given.front();
}

void ToolFlags::respell(std::string_view name, std::string_view to) {
    for (auto& flag : flags_)
        if (flag.first == name) flag.first = to;
}

void ToolFlags::rename(FlagNames names, std::string_view to) {
    for (const std::string& value : take(names)) add(to, value);
}

void ToolFlags::pass(FlagNames names) {
    for (const std::string_view name : names)
        for (const std::string& value : take({name})) value.empty() ? add(name) : add(name, value);
}

void ToolFlags::add(std::string_view flag, std::string_view value) {
    words_.emplace_back(flag);
    words_.emplace_back(value);
}

Result<Words> ToolFlags::finish(Words command) {
    add("--timeout", fmt::format("{}s", tool_timeout.count()));
    for (const std::string& servers : take({"--bootstrap-server", "--broker-list", "--bootstrap-controller"}))
        add("--bootstrap", without_listener_names(servers));
    rename({"--command-config"}, "--command-config");
    MOLDAU_CHECK(check_all_taken());
    command.insert(command.end(), words_.begin(), words_.end());
    return command;
}

Result<Plan> ToolFlags::finish_plan(Command command) {
    Plan plan{.connect = {}, .command = std::move(command)};
    plan.connect.timeout = tool_timeout;
    plan.connect.command_config = take_one({"--command-config"}).value_or("");
    const auto servers = take_one({"--bootstrap-server", "--bootstrap-controller"});
    MOLDAU_CHECK(check_all_taken());
    if (servers) {
        MOLDAU_TRY(endpoints, parse_endpoints(without_listener_names(*servers)));
        plan.connect.bootstrap = std::move(endpoints);
    }
    return plan;
}

Result<> ToolFlags::check_all_taken() const {
    if (!mistake_.empty()) return fail(Errc::invalid, mistake_);
    if (has({"--zookeeper", "--authorizer-properties"}))
        return fail(Errc::invalid, fmt::format("{} is not supported; name a broker with --bootstrap-server",
                                               has({"--zookeeper"}) ? "--zookeeper" : "--authorizer-properties"));
    if (!flags_.empty())
        return fail(Errc::invalid, fmt::format("{} is not supported; see --help", flags_.front().first));
    if (!operands_.empty())
        return fail(Errc::invalid, fmt::format("'{}' is not a flag or a flag's value", operands_.front()));
    return {};
}

std::string without_listener_names(std::string servers) {
    for (std::size_t at = servers.find("://"); at != std::string::npos; at = servers.find("://")) {
        const std::size_t begin = servers.rfind(',', at) + 1;  // npos + 1 is 0
        servers.erase(begin, at + 3 - begin);
    }
    return servers;
}

}  // namespace moldau::cli
