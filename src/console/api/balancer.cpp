// The cluster's own balancer.

#include <moldau/client/admin/balancer.h>

#include "api/routes.h"
#include "responses.h"

namespace moldau::console {

Reply get_balancer(Call& call) {
    MOLDAU_CO_TRY(status, co_await client::fetch_balancer_status(call.session));
    Json json;
    co_return json_response(write_balancer_status(json, status));
}

Reply change_balancer_pause(Call& call) {
    const bool is_paused = call.input.flag("is_paused");
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_CHECK(co_await client::pause_balancer(call.session, is_paused));
    co_return done_response();
}

}  // namespace moldau::console
