// /config and /mode.

#include "core/settings.h"

#include <boost/json/serialize.hpp>

#include "handlers.h"

namespace moldau::registry::handlers {
namespace {

Outcome<> check_configured(const Call& call, KeyType type) {
    const bool is_global = call.request.parameter("subject").empty() || call.subject.empty();
    if (is_global || call.flag("defaultToGlobal") || call.store.settings(type).contains(call.subject)) return {};
    return not_configured(type, call.subject);
}

}  // namespace

Outcome<Change> get_config(const Call& call) {
    MOLDAU_CHECK(check_configured(call, KeyType::config));
    return Change{boost::json::serialize(config_in_force(call.store, call.subject))};
}

Outcome<Change> put_config(const Call& call) {
    return update_config(call.store, call.subject, call.body);
}

Outcome<Change> remove_config(const Call& call) {
    return delete_config(call.store, call.subject);
}

Outcome<Change> get_mode(const Call& call) {
    MOLDAU_CHECK(check_configured(call, KeyType::mode));
    return Change{Json().begin_object().field("mode", mode_in_force(call.store, call.subject)).end_object().take()};
}

Outcome<Change> put_mode(const Call& call) {
    return update_mode(call.store, call.subject, string_of(call.body, "mode").value_or(""), call.flag("force"));
}

Outcome<Change> remove_mode(const Call& call) {
    return delete_mode(call.store, call.subject, call.flag("recursive"));
}

}  // namespace moldau::registry::handlers
