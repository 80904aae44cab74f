// The load of the benchmarks: one librdkafka program that makes topics, fills them, reads them back and verifies what
// it reads. Prints one line of JSON with what it did; status 1 and a reason on stderr when anything was not as it
// should be.
//
//   moldau_bench_load COMMAND --brokers ADDRESS --topic NAME [--name value …]
//
// create: --partitions N --replicas N --config 'key=value …'. produce: --partitions N --size BYTES --count N --acks 1|all
// --idempotent true|false --linger MS --producers P (each sends the count) --keys K (random, in place of round robin).
// lone: each of the producers has one record in flight. fetch: --partitions N --count N. latency: --rate records/s.
// prepared-produce, -lone, -fetch: the same without a library, for brokers on loopback.
// prepared-transactions: each producer runs the count, with a record in each.
// prepared-spread: a record for each of 100 partitions in a request. It and prepared-produce take --rate bytes/s.
// crowd-…: --clients N without a library, for --ms N; see crowd_*.cpp.

#include <map>
#include <string_view>

#include "common.h"

int main(int count, char** words) {
    using namespace moldau::bench;
    const std::map<std::string_view, void (*)(const Options&)> commands = {
        {"create", create},
        {"delete", remove},
        {"produce", produce},
        {"lone", lone},
        {"fetch", fetch},
        {"latency", latency},
        {"prepared-produce", produce_prepared},
        {"prepared-lone", lone_prepared},
        {"prepared-spread", spread_prepared},
        {"prepared-transactions", transactions_prepared},
        {"prepared-fetch", fetch_prepared},
        {"crowd-produce", produce_crowd},
        {"crowd-commit", commit_crowd},
        {"crowd-metadata", metadata_crowd}};
    const auto command = count > 1 ? commands.find(words[1]) : commands.end();
    if (command == commands.end())
        fail(
            "usage: moldau_bench_load create|delete|latency|crowd-{produce|commit|metadata}|"
            "[prepared-]{produce|lone|fetch}|prepared-{spread|transactions} [--name value …]");
    command->second(Options(count, words));
}
