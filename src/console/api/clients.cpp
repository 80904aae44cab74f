// The connected clients.

#include <ranges>

#include <moldau/client/admin/clients.h>

#include "api/routes.h"
#include "responses.h"

namespace moldau::console {

Reply get_clients(Call& call) {
    MOLDAU_CO_TRY(found, co_await client::fetch_clients(call.session));
    Json json;
    client::write_clients(json.begin_object().key("clients"), found.clients);
    co_return json_response(json.array_field("missing_brokers", std::views::keys(found.failures)).end_object());
}

}  // namespace moldau::console
