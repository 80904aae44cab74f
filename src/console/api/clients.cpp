// The connected clients.

#include <moldau/client/admin/clients.h>

#include "api/routes.h"
#include "responses.h"

namespace moldau::console {

Reply get_clients(Call& call) {
    MOLDAU_CO_TRY(found, co_await client::fetch_clients(call.session));
    Json json;
    client::write_clients(json.begin_object().key("clients"), found.clients).key("missing_brokers").begin_array();
    for (const auto& [broker, failure] : found.failures) json.value(broker.value());
    co_return json_response(json.end_array().end_object());
}

}  // namespace moldau::console
