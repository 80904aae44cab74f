#pragma once
// A request as its handler sees it. Handlers are synchronous and change nothing: they return a Change.

#include <moldau/http/users.h>

#include "core/schemas.h"
#include "core/versions.h"

namespace moldau::registry {

struct Call {
    const http::Request& request;
    const boost::json::object& body;  ///< empty unless the method is POST or PUT
    const Store& store;
    Schemas& schemas;
    const http::Users::TopicFilter& is_visible_topic;
    std::string context;    ///< of a path that begins with /contexts/<name>; else empty
    std::string subject;    ///< of the path, qualified; for /config and /mode without one, the context
    Outcome<> may_write{};  ///< the denial of a further right, which the request needs only if it changes something

    /// Returns whether a query parameter is "true" in any case.
    bool flag(std::string_view name) const;
    /// Returns the path's subject and version.
    Outcome<VersionKey> version_key() const;
    /// Returns the definition in the `format` and `referenceFormat` that the query asks for.
    Outcome<Definition> present(const StoredPtr& stored) const;

    bool may_read(std::string_view name) const;
    /// A version is also readable if a readable subject references it, directly or through others.
    bool may_read(const VersionKey& key) const;
};

std::unexpected<Problem> denied(std::string_view action);

/// Writes the part of a JSON array that `offset` and `limit` select.
class PagedList {
 public:
    explicit PagedList(const Call& call);
    /// Counts an element. Returns the writer if the element is on the page, else null.
    Json* next();
    Change finish() { return {json_.end_array().take()}; }

 private:
    Json json_;
    std::int64_t to_skip_;
    std::int64_t room_;  ///< negative: no limit
};

}  // namespace moldau::registry
