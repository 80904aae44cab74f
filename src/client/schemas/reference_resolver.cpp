#include <algorithm>

#include <moldau/client/reference_resolver.h>

namespace moldau::client {

std::optional<ReferenceResolver::Request> ReferenceResolver::advance() {
    while (!pending_.empty()) {
        Pending& last = pending_.back();
        if (last.resolved.size() == last.schema.references.size()) {
            parse_last();
            continue;
        }
        const auto& [name, subject, version] = last.schema.references[last.resolved.size()];
        const std::string target = version_path(subject, version) + "?deleted=true";
        if (const auto cached = cache_.find(target); cached != cache_.end()) {
            last.resolved.push_back({name, cached->second});
        } else if (request_count_ == schema::max_references ||
                   std::ranges::count(pending_, target, &Pending::target) > 0) {
            reject(fmt::format("the references form a cycle, or there are more than {}", schema::max_references));
        } else {
            ++request_count_;
            requested_target_ = target;
            return Request{target, subject};
        }
    }
    return std::nullopt;
}

void ReferenceResolver::supply(SchemaText schema) {
    pending_.push_back({requested_target_, std::move(schema)});
}

void ReferenceResolver::parse_last() {
    Pending last = std::move(pending_.back());
    pending_.pop_back();
    Result<schema::SchemaPtr> parsed =
        schema::parse(last.schema.format, last.schema.text, std::move(last.resolved), schema::Origin::registry);
    if (!parsed) {
        reject(std::move(parsed).error().message);
    } else if (pending_.empty()) {
        result_ = std::move(*parsed);
    } else {
        cache_[last.target] = std::move(*parsed);
    }
}

void ReferenceResolver::reject(std::string message) {
    result_ = failed(FailureKind::invalid, std::move(message));
    pending_.clear();
}

}  // namespace moldau::client
