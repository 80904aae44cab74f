// The rules for topics, and the topics that break them.

#include <moldau/client/admin/rules.h>

#include "api/routes.h"
#include "responses.h"

namespace moldau::console {

Reply get_rules(Call& call) {
    MOLDAU_CO_TRY(rules, co_await client::fetch_rules(call.session));
    MOLDAU_CO_TRY(broken, co_await client::find_broken_rules(call.session, rules));
    Json json;
    client::write_rules(json.begin_object().key("rules"), rules);
    co_return json_response(client::write_broken_rules(json.key("broken"), broken).end_object());
}

}  // namespace moldau::console
