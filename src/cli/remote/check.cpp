// remote check: tries each operation that tiering needs, on two objects of its own.

#include <algorithm>

#include <moldau/base/json.h>
#include <moldau/base/plural.h>
#include <moldau/security/crypto.h>

#include "../output/table.h"
#include "store.h"

namespace moldau::cli {
namespace {

class StoreCheck {
 public:
    StoreCheck(const RemoteStore& store, runtime::Clock& clock)
        : objects_(*store.objects),
          clock_(clock),
          folder_(fmt::format("{}moldau/check-{}/", store.prefix, security::random_text())),
          original_(folder_ + "original"),
          copy_(folder_ + "copy") {
        constexpr std::size_t content_bytes = 64 << 10;
        while (content_.size() < content_bytes) content_ += security::random_text();
    }

    Result<> run() {
        // First, because some servers create a missing bucket at a write.
        MOLDAU_CHECK(timed("list", [this] { return expect_objects(0); }));
        MOLDAU_CHECK(
            timed("write", [this] { return objects_.put(original_, objects::Content::of(bytes_of(content_))); }));
        Result<> used = use_object();
        Result<> removed = timed("delete", [this] { return remove_objects(); });
        return used ? removed : used;
    }

    /// The operations that have succeeded, with their milliseconds.
    const std::vector<std::pair<std::string_view, std::int64_t>>& steps() const { return steps_; }

 private:
    Result<> timed(std::string_view name, const std::function<Result<>()>& step) {
        const runtime::TimePoint begun = clock_.now();
        if (Result<> done = step(); !done)
            return std::unexpected(std::move(done).error().within(fmt::format("cannot {}", name)));
        steps_.emplace_back(name, (clock_.now() - begun) / std::chrono::milliseconds(1));
        return {};
    }

    Result<> use_object() {
        MOLDAU_CHECK(timed("read", [this] { return expect_bytes(original_, {0, content_.size() + 1}); }));
        MOLDAU_CHECK(timed("read a range",
                           [this] { return expect_bytes(original_, {content_.size() / 3, content_.size() / 2}); }));
        return timed("copy", [this]() -> Result<> {
            MOLDAU_CHECK(objects_.copy(original_, copy_));
            MOLDAU_CHECK(expect_bytes(copy_, {0, content_.size() + 1}));
            return expect_objects(2);
        });
    }

    Result<> remove_objects() {
        MOLDAU_CHECK(objects_.remove(original_));
        MOLDAU_CHECK(objects_.remove(copy_));
        return expect_objects(0);
    }

    Result<> expect_bytes(const std::string& key, objects::ByteRange range) {
        MOLDAU_TRY(bytes, objects_.get(key, range));
        if (text_of(bytes) == std::string_view(content_).substr(range.position, range.size_bytes)) return {};
        return fail(Errc::corrupt,
                    objects_.name() + " returns other bytes than were written; do not use it as remote storage");
    }

    Result<> expect_objects(std::size_t expected) {
        std::size_t count = 0;
        MOLDAU_CHECK(objects_.list(folder_, [&count](const objects::ObjectEntry&) { ++count; }));
        if (count == expected) return {};
        return fail(Errc::io,
                    fmt::format("{} lists {} below {} instead of {}; its listings must show each change at once",
                                objects_.name(), counted(count, "object"), folder_, expected));
    }

    objects::Store& objects_;
    runtime::Clock& clock_;
    const std::string folder_;
    const std::string original_;
    const std::string copy_;
    std::string content_;
    std::vector<std::pair<std::string_view, std::int64_t>> steps_;
};

}  // namespace

ExitCode remote_check(Environment& environment, const RemoteCommand& asked, OutputFormat output) {
    const RemoteStore& store = *asked.store;
    StoreCheck check(store, environment.clock());
    if (const Result<> done = check.run(); !done)
        return report_remote_problem(environment.terminal(), done.error().message);
    Table table({{"OPERATION"}, {"TIME", Align::right}});
    Json json;
    json.begin_object()
        .field("store", store.objects->name())
        .field("prefix", store.prefix)
        .key("operations")
        .begin_array();
    for (const auto& [name, time_ms] : check.steps()) {
        table.add({std::string(name), fmt::format("{} ms", time_ms)});
        json.begin_object().field("name", name).field("time_ms", time_ms).end_object();
    }
    const std::string text = output == OutputFormat::json
                                 ? json.end_array().end_object().take() + "\n"
                                 : fmt::format("{}\nThe {} works.\n", table.text(), visible(store.objects->name()));
    static_cast<void>(environment.terminal().write_output(bytes_of(text)));
    return ExitCode::ok;
}

}  // namespace moldau::cli
