#include "topics/moments.h"

#include <algorithm>

#include "arguments/times.h"

namespace moldau::cli {

Timestamp resolve_and_print(const Context& context, const Moment& moment) {
    Timestamp time(moment.ms);
    if (moment.is_before_now) time = context.world.shard.clock().wall_time() - moment.ms;
    time = std::max(time, Timestamp(0));
    context.note("moldau: the time is read as {}", time_text(time.value()));
    return time;
}

}  // namespace moldau::cli
