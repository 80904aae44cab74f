// moldau_sim: runs whole brokers in the simulated world, one seed after the other, until a promise is broken.

#include <csignal>
#include <cstdio>
#include <ctime>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/log.h>

#include "broker/real_broker.h"
#include "scenario.h"
#include "stand_in/stand_in.h"

namespace {

using namespace moldau;

struct Options {
    std::uint64_t seed = 0;
    std::string seeds;
    double minutes = 0;
    std::string shards = "draw";
    std::string bug;
    unsigned jobs = 1;
    unsigned brokers = 1;
    std::vector<std::string> with;
    std::vector<std::string> without;
    bool mirrors = false;
    bool drills = false;
    bool has_operator = false;
    bool disasters = false;
    bool tables = false;
    bool zones = false;
    bool tiered = false;
    bool balanced = false;
    bool keep_going = false;
    bool log = false;
    bool verbose = false;
};

/// For the handler of signals, which may not format.
char last_words[128];

void on_signal(int signal) {
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, last_words, std::strlen(last_words));
    std::signal(signal, SIG_DFL);
    std::raise(signal);
}

void set_last_words(std::uint64_t seed) {
    const auto end = fmt::format_to_n(last_words, sizeof last_words - 1, "the simulator died: --seed {}\n", seed);
    *end.out = '\0';
}

std::pair<std::uint64_t, std::uint64_t> range_of(const Options& options) {
    if (options.seeds.empty()) {
        if (options.seed != 0) return {options.seed, options.seed};
        const auto first = static_cast<std::uint64_t>(std::time(nullptr)) * 1'000'000;
        return {first, options.minutes > 0 ? UINT64_MAX : first};
    }
    const std::size_t dots = options.seeds.find("..");
    if (dots == std::string::npos) return {std::stoull(options.seeds), std::stoull(options.seeds)};
    return {std::stoull(options.seeds.substr(0, dots)), std::stoull(options.seeds.substr(dots + 2))};
}

sim::Bug bug_of(const std::string& name) {
    for (const auto& [known, bug] : sim::all_bugs())
        if (known == name) return bug;
    throw CLI::ValidationError("--bug", name + " is none of the stand-in's bugs");
}

sim::BrokerProgram program_of(const Options& options) {
    if (options.bug.empty())
        return {.start = sim::start_real_broker,
                .draw_settings = sim::draw_settings,
                .bears_device_failures = true,
                .deletes_topics = true,
                .deletes_records = true,
                .configures_topics = true,
                .serves_groups = true};
    return sim::stand_in_program(bug_of(options.bug));
}

sim::ForcedFeatures forced_features(const Options& options) {
    sim::ForcedFeatures forced;
    for (const std::string& name : options.without)
        for (const sim::Feature feature : sim::features_named(name)) forced[feature] = false;
    for (const std::string& name : options.with)
        for (const sim::Feature feature : sim::features_named(name)) forced[feature] = true;
    return forced;
}

/// Returns the arguments that repeat one run.
std::string arguments_of(const Options& options, std::uint64_t seed) {
    std::string arguments = fmt::format("--seed {}", seed);
    if (options.shards != "draw") arguments += " --shards " + options.shards;
    if (options.brokers != 1) arguments += fmt::format(" --brokers {}", options.brokers);
    if (options.mirrors) arguments += " --mirrors";
    if (options.drills) arguments += " --drills";
    if (options.has_operator) arguments += " --operator";
    if (options.disasters) arguments += " --disasters";
    if (options.tables) arguments += " --tables";
    if (options.zones) arguments += " --zones";
    if (options.tiered) arguments += " --tiered";
    if (options.balanced) arguments += " --balanced";
    if (!options.without.empty()) arguments += fmt::format(" --without {}", fmt::join(options.without, ","));
    if (!options.with.empty()) arguments += fmt::format(" --with {}", fmt::join(options.with, ","));
    return arguments;
}

bool run_seed(sim::Scenario& scenario, const Options& options, std::uint64_t seed,
              std::map<std::string, std::uint64_t, std::less<>>& coverage) {
    fmt::print("seed {}\n", seed);
    std::fflush(stdout);
    set_last_words(seed);
    sim::RunOptions run{.seed = seed, .shards = std::nullopt, .on_trace = nullptr, .forced = forced_features(options)};
    run.is_tiered = options.tiered;
    run.is_balanced = options.balanced;
    if (options.shards != "draw") run.shards = static_cast<unsigned>(std::stoul(options.shards));
    const auto print = [](std::string_view line) { fmt::print("  {}\n", line); };
    if (options.verbose) run.on_trace = print;
    if (options.verbose || options.log) run.on_log = print;
    const sim::Report report = scenario.run(run);
    fmt::print("  trace {:016x} disk {:016x} events {} operations {} virtual seconds {}\n", report.trace_hash,
               report.disk_hash, report.events, report.operations,
               std::chrono::duration_cast<std::chrono::seconds>(report.virtual_time).count());
    if (!report.features.empty()) fmt::print("  with {}\n", report.features);
    for (const auto& [name, times] : report.counters) coverage[name] += times;
    if (report.violation.empty()) return true;
    fmt::print("FAILED: {}\n  again: {}\n", report.violation, arguments_of(options, seed));
    return false;
}

int run(const Options& options) {
    const auto play = options.drills ? sim::MirrorPlay::drills : sim::MirrorPlay::load;
    const bool has_sites = options.mirrors || options.drills;
    const auto scenario = has_sites ? sim::mirror_scenario(program_of(options), play)
                          : options.has_operator
                              ? sim::operator_scenario(program_of(options), sim::OperatorPlay::backups)
                          : options.disasters ? sim::disaster_scenario(program_of(options))
                          : options.tables    ? sim::operator_scenario(program_of(options), sim::OperatorPlay::tables)
                          : options.zones     ? sim::zones_scenario(program_of(options))
                          : options.brokers == 1 ? sim::single_broker_scenario(program_of(options))
                                                 : sim::cluster_scenario(program_of(options), options.brokers);
    const auto [first, last] = range_of(options);
    const std::clock_t begun = std::clock();
    std::map<std::string, std::uint64_t, std::less<>> coverage;
    bool held = true;
    std::uint64_t seeds = 0;
    for (std::uint64_t seed = first; (held || options.keep_going) && seed <= last; ++seed) {
        if (options.minutes > 0 && double(std::clock() - begun) / CLOCKS_PER_SEC >= options.minutes * 60) break;
        held = run_seed(*scenario, options, seed, coverage) && held;
        ++seeds;
    }
    fmt::print("\ncovered in {} seeds, {:.1f} s of processor time:\n", seeds,
               double(std::clock() - begun) / CLOCKS_PER_SEC);
    for (const auto& [name, times] : coverage) fmt::print("  {:<40}{:>12}\n", name, times);
    return held ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
    Options options;
    CLI::App app("Runs Moldau in a simulated world. The same seed gives the same history.", "moldau_sim");
    app.add_option("--seed", options.seed, "One seed; 0: from the time of day");
    app.add_option("--seeds", options.seeds, "A range of seeds, A..B");
    app.add_option("--minutes", options.minutes, "Stop after so many minutes of processor time");
    app.add_option("--shards", options.shards, "Shards of a broker")->check(CLI::IsMember({"1", "2", "4", "draw"}));
    app.add_option("--brokers", options.brokers, "Brokers of a cluster: 3 to 5; 1: a single one")
        ->check(CLI::IsMember({1, 3, 4, 5}));
    app.add_flag("--mirrors", options.mirrors, "Two clusters of three brokers that mirror a topic");
    app.add_flag("--drills", options.drills, "Two mirrored clusters under an operator who makes mistakes");
    app.add_flag("--operator", options.has_operator, "An operator changes, deletes and restores topics with backups");
    app.add_flag("--disasters", options.disasters, "Lost clusters, spares and clones share one store");
    app.add_flag("--tables", options.tables, "Topics with a short retention have tables, among faults");
    app.add_flag("--zones", options.zones, "Twelve heavily loaded brokers in three racks lose one rack");
    app.add_flag("--tiered", options.tiered, "The topics of a cluster are tiered")->needs("--brokers");
    app.add_flag("--balanced", options.balanced, "A cluster balances itself")->needs("--brokers");
    app.add_option("--with", options.with, "Features and faults that every run of a cluster has")
        ->delimiter(',')
        ->check(CLI::IsMember(sim::feature_names()));
    app.add_option("--without", options.without, "Features and faults that no run has, unless --with names them")
        ->delimiter(',')
        ->check(CLI::IsMember(sim::feature_names()).description(""));
    app.add_flag("--keep-going", options.keep_going, "Go on after a seed has failed");
    app.add_option("--jobs", options.jobs, "Seeds at a time")->check(CLI::Range(1, 1));
    app.add_option("--bug", options.bug, "Runs the stand-in broker with a planted bug, or none");
    app.add_flag("--log", options.log, "Print the logs of a cluster's brokers");
    app.add_flag("--verbose", options.verbose, "Print every event");
    CLI11_PARSE(app, argc, argv);

    // Crashes make brokers complain; what is wrong the model says.
    log::set_sink(
        [&options](log::Level, std::string_view line) {
            if (options.verbose || options.log) fmt::print("  log: {}\n", line);
        },
        options.verbose || options.log ? log::Level::debug : log::Level::error);
    for (const int signal : {SIGABRT, SIGSEGV, SIGTERM}) std::signal(signal, on_signal);
    try {
        return run(options);
    } catch (const std::exception& error) {
        fmt::print(stderr, "{}\n", error.what());
        return 2;
    }
}
