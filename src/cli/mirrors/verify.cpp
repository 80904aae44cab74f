// mirror verify.

#include <algorithm>

#include <moldau/base/plural.h>

#include "../topics/selection.h"
#include "commands.h"

namespace moldau::cli {

MirrorTask verify_mirror(const Context& context, const MirrorCommand& asked) {
    // The source may have got a topic since the last round.
    CLI_CO_CHECK(co_await synchronize_mirror(context.session, asked.name));
    CLI_CO_TRY(overview, co_await fetch_mirrors(context.session));
    std::vector<std::string> names;
    for (const auto& [name, topic] : overview.topics)
        if (topic.mirror == asked.name) names.push_back(name);
    CLI_CO_TRY(topics, select_matching(asked.topics, std::move(names), "of the mirror"));
    const auto compared =
        std::ranges::count_if(topics, [&](const std::string& name) { return is_copy(overview.topics.at(name).state); });
    const auto writable = std::ssize(topics) - compared;
    const MirrorOperation operation{context.session,        asked.name,
                                    std::move(topics),      context.session.deadline(),
                                    waiting_notes(context), asked.topics.empty()};
    const RecordScope scope = asked.compares_records ? RecordScope::all : RecordScope::doubtful;
    CLI_CO_TRY(comparison, co_await compare_with_source(operation, scope));

    if (context.json()) {
        Json json;
        json.begin_object().field("name", asked.name).field("topics", compared);
        json.field("equal", comparison.differences.empty());
        add_differences(json, "differences", comparison.differences);
        add_differences(json, "notes", comparison.notes);
        context.print(json.end_object().take() + "\n");
    } else {
        for (const MirrorDifference& each : comparison.differences) context.print(visible(each.to_text()) + "\n");
        for (const MirrorDifference& each : comparison.notes) context.note("moldau: {}", each.to_text());
    }
    if (writable > 0)
        context.note(
            "moldau: {} not mirrored here any more. For such a topic, the only check is whether the source has records "
            "beyond the point of promotion",
            counted(writable, "topic is", "topics are"));
    if (!comparison.differences.empty())
        co_return failed(FailureKind::other,
                         fmt::format("found {}", counted(comparison.differences.size(), "difference")));
    context.note("{} with the source{}.", counted(compared, "topic agrees", "topics agree"),
                 asked.compares_records ? ", record by record" : "");
    co_return Outcome<>();
}

}  // namespace moldau::cli
