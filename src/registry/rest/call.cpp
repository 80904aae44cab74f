#include "call.h"

#include <fmt/format.h>

#include <moldau/base/number.h>

#include "core/subject.h"

namespace moldau::registry {

bool Call::flag(std::string_view name) const {
    return lower_case(request.argument(name).value_or("")) == "true";
}

Outcome<VersionKey> Call::version_key() const {
    MOLDAU_TRY(version, parse_version(request.parameter("version")));
    return VersionKey{subject, version};
}

Outcome<Definition> Call::present(const StoredPtr& stored) const {
    Definition definition = stored->definition;
    const std::string format = lower_case(request.argument("format").value_or(""));
    if (format == "serialized" && definition.type == "PROTOBUF")
        if (const auto parsed = schemas.parse(stored)) definition.text = (*parsed)->serialized_text();
    if (format == "resolved" && definition.type == "AVRO" && !definition.references.empty()) {
        MOLDAU_TRY(parsed, schemas.parse(stored));
        Result<std::string> text = parsed->resolved_text();
        if (!text)
            return problem(Code::invalid_schema,
                           fmt::format("The schema cannot be resolved: {}. Leave 'format' out.", text.error().message));
        definition.text = std::move(*text);
    }
    if (lower_case(request.argument("referenceFormat").value_or("")) == "qualified")
        for (Reference& reference : definition.references) reference.target = target_of(reference, stored->context);
    return definition;
}

bool Call::may_read(std::string_view name) const {
    return !is_visible_topic || is_visible_topic(topic_of_subject(name));
}

bool Call::may_read(const VersionKey& key) const {
    std::set<VersionKey> seen;
    for (std::vector<VersionKey> open{key}; !open.empty();) {
        const VersionKey next = std::move(open.back());
        open.pop_back();
        if (may_read(next.subject)) return true;
        for (VersionKey& referrer : store.referrers(next))
            if (seen.insert(referrer).second) open.push_back(std::move(referrer));
    }
    return false;
}

std::unexpected<Problem> denied(std::string_view action) {
    return problem(Code::denied, fmt::format("The user is denied {}. 'moldau acl grant' gives rights.", action));
}

PagedList::PagedList(const Call& call)
    : to_skip_(parse_number<std::int64_t>(call.request.argument("offset").value_or("")).value_or(0)),
      room_(parse_number<std::int64_t>(call.request.argument("limit").value_or("")).value_or(-1)) {
    if (room_ == 0) room_ = -1;
    json_.begin_array();
}

Json* PagedList::next() {
    if (to_skip_ > 0) {
        --to_skip_;
        return nullptr;
    }
    if (room_ == 0) return nullptr;
    if (room_ > 0) --room_;
    return &json_;
}

}  // namespace moldau::registry
