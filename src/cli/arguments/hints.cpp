#include "arguments/hints.h"

#include <array>
#include <string>

#include <fmt/format.h>

namespace moldau::cli {
namespace {

struct Hint {
    std::string_view command;
    std::string_view words;  ///< with a space before and after each
    std::string_view text;
};

constexpr std::string_view password_hint =
    "other users could see a password on the command line: use --password-env NAME or --password-file FILE, or omit "
    "both to be prompted";

constexpr std::string_view report_hint =
    "a bug report needs the nodes' logs, and the output of 'moldau --version', 'moldau cluster health' and 'moldau "
    "export'";

constexpr std::array hints{
    Hint{"moldau", " ls list ", "'moldau topic list' lists the topics"},
    Hint{"moldau", " connections who ", "'moldau client list' shows who is connected"},
    Hint{"moldau", " lag ", "'moldau group describe GROUP' shows the lag"},
    Hint{"moldau", " health status ", "'moldau cluster health' checks the cluster"},
    Hint{"moldau", " profile profiles context ", "a profile is a file, as 'moldau --help' shows"},
    Hint{"moldau topic", " purge empty truncate clear ",
         "'moldau topic trim NAME --all --execute' deletes all records"},
    Hint{"moldau topic", " copy cp clone ",
         "'moldau consume A --from-beginning --exit-at-end --json | moldau produce B --json' copies the records; "
         "first create B with as many partitions as A"},
    Hint{"moldau topic", " add-partitions grow ", "'moldau topic alter NAME --partitions N' adds partitions"},
    Hint{"moldau topic", " alter-config config set ",
         "'moldau topic alter NAME --add retention.ms=7d' changes a setting"},
    Hint{"moldau topic alter", " --retention --retention-ms --set ", "--add retention.ms=7d changes a setting"},
    Hint{"moldau topic create", " --retention --retention-ms ", "--config retention.ms=7d gives it a setting"},
    Hint{"moldau config", " get show list ", "'moldau config describe --topic NAME' shows settings"},
    Hint{"moldau config", " set ", "'moldau config alter --topic NAME --add retention.ms=7d' changes a setting"},
    Hint{"moldau schema register", " --schema --file -f ",
         "the file is an argument: moldau schema register SUBJECT FILE"},
    Hint{"moldau quota set",
         " producer_byte_rate consumer_byte_rate --producer-byte-rate --consumer-byte-rate --add --add-config ",
         "--produce 10MB and --consume 10MB set the byte rates"},
    Hint{"moldau", " debug bundle bug-report support ", report_hint},
    Hint{"moldau cluster", " bundle report debug ", report_hint},
    Hint{"moldau topic", " rm remove ", "did you mean 'delete'?"},
    Hint{"moldau topic", " consume tail read ", "'moldau consume TOPIC' prints records"},
    Hint{"moldau topic", " produce write ", "'moldau produce TOPIC' sends records"},
    Hint{"moldau group", " reset rewind seek ",
         "'moldau group reset-offsets GROUP --all-topics --to-earliest --execute' rewinds a group"},
    Hint{"moldau group", " lag members ",
         "'moldau group describe GROUP' shows the lag, and with --members the members"},
    Hint{"moldau user", " add set ",
         "'moldau user create NAME' adds a user, and 'moldau user alter NAME' changes a password"},
    Hint{"moldau user create", " --password -p ", password_hint},
    Hint{"moldau user alter", " --password -p ", password_hint},
    Hint{"moldau consume", " --tail --last ",
         "'--offset -10 --exit-at-end' prints the last 10 records of each partition"},
    Hint{"moldau consume", " -o --output ", "--json prints JSON, and --offset says where to begin"},
    Hint{"moldau consume", " --filter --search --match ",
         "--grep TEXT, --regex EXPRESSION and --where CONDITION select records"},
    Hint{"moldau consume", " --to --to-time --end --before ", "--until TIME ends at a time"},
    Hint{"moldau produce", " --key -K ",
         "the key is part of the line: echo 'user-1:hello' | moldau produce TOPIC --key-separator :"},
    Hint{"moldau produce", " --tombstone -Z ",
         "a tombstone has a key and a null value: echo 'user-1:NULL' | moldau produce TOPIC --key-separator : --null "
         "NULL"},
};

}  // namespace

std::optional<std::string_view> find_hint(std::string_view command, std::string_view word) {
    const std::string spaced = fmt::format(" {} ", word);
    for (const Hint& hint : hints)
        if (hint.command == command && hint.words.contains(spaced)) return hint.text;
    return std::nullopt;
}

}  // namespace moldau::cli
