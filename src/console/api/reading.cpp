// Searches, follows, shows and downloads records.

#include <moldau/base/percent_encoding.h>

#include "api/routes.h"
#include "api/single_record.h"
#include "records/search.h"
#include "records/tail.h"
#include "responses.h"

namespace moldau::console {
namespace {

constexpr std::int64_t max_page_records = 500;
constexpr std::size_t max_record_text_bytes = 2 << 20;

ViewOptions view_options_of(Input& input) {
    const auto decoder = [&input](std::string_view name) {
        return static_cast<Decoder>(input.choice(name, {"auto", "text", "hex", "integer", "real", "schema"}));
    };
    return {
        .topic = input.text("topic"), .key_decoder = decoder("key_decoder"), .value_decoder = decoder("value_decoder")};
}

client::Outcome<FeedOptions> feed_options_of(Input& input) {
    FeedOptions options{.topic = input.text("topic"),
                        .partition = input.optional_integer("partition", 0, Input::max_int32),
                        .read_committed = !input.flag("uncommitted"),
                        .view = view_options_of(input)};
    const auto kind = static_cast<client::FilterKind>(input.choice("filter_kind", {"text", "regex", "fields"}));
    auto filter = client::parse_filter(kind, input.optional_text("filter", client::max_filter_bytes).value_or(""));
    MOLDAU_CHECK(input.check());
    if (!filter) return client::failed(client::FailureKind::invalid, filter.error().message);
    options.view.filter = std::move(*filter);
    return options;
}

}  // namespace

Reply search_records(Call& call) {
    Input& input = call.input;
    SearchOptions search{.order = static_cast<Order>(input.choice("order", {"newest", "oldest"}))};
    if (const auto limit = input.optional_integer("limit", 1, max_page_records))
        search.limit = static_cast<std::size_t>(*limit);
    if (const auto offset = input.optional_integer("offset", 0, Input::max_int64)) search.offset = Offset(*offset);
    if (const auto time = input.optional_integer("time", 0, Input::max_int64 - 1)) search.time = Timestamp(*time);
    if (const auto cursor = input.optional_text("cursor", std::string::npos)) {
        search.cursor = parse_cursor(*cursor);
        if (!search.cursor)
            co_return client::failed(client::FailureKind::invalid, "'cursor' must be that of an earlier search");
    }
    MOLDAU_CO_TRY(options, feed_options_of(input));
    co_return Feed::start(make_search(call, std::move(options), std::move(search)));
}

Reply tail_records(Call& call) {
    MOLDAU_CO_TRY(options, feed_options_of(call.input));
    co_return Feed::start(make_tail(call, std::move(options)));
}

Reply get_record(Call& call) {
    ViewOptions options = view_options_of(call.input);
    options.max_text_bytes = max_record_text_bytes;
    Viewer viewer(std::move(options), call.registry);
    Json json;
    MOLDAU_CO_CHECK(
        co_await visit_record(call, viewer, [&](const auto& record) { json.json(viewer.line_of(record)); }));
    co_return json_response(json);
}

/// Returns the bytes of a key or value as a file, which no browser displays.
Reply download_record(Call& call) {
    const bool wants_key = call.input.choice("part", {"value", "key"}) == 1;
    Viewer viewer(undecoded(), call.registry);
    http::Response response{.content_type = "application/octet-stream"};
    const auto take = [&](const ViewedRecord& record) {
        response.body = text_of((wants_key ? record.raw.key : record.raw.value).value_or(ByteView()));
        const std::string name = fmt::format("{}-{}-{}.{}", percent_encoded(call.input.text("topic")), record.partition,
                                             record.offset, wants_key ? "key" : "value");
        response.headers = {{"Content-Disposition", fmt::format("attachment; filename=\"{}\"", name)},
                            {"Cache-Control", "no-store"}};
    };
    MOLDAU_CO_CHECK(co_await visit_record(call, viewer, take));
    co_return response;
}

}  // namespace moldau::console
