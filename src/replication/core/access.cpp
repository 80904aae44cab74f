#include <utility>

#include <moldau/metadata/mirror_state.h>
#include <moldau/replication/access.h>

namespace moldau::replication {

Access access_of(metadata::MirrorState state) {
    using enum Access::Writer;
    using metadata::MirrorState;
    switch (state) {
        case MirrorState::none:
        case MirrorState::promoted:
            return {.writer = clients};
        case MirrorState::frozen:
            return {.writer = open_transactions};
        case MirrorState::mirroring:
            return {.writer = source, .fetches = true};
        case MirrorState::paused:
            return {.writer = source};
        case MirrorState::restoring:
            return {.writer = source, .fetches = true, .serves_consumers = false, .reports_epoch_ends = false};
        // The followers need the ends of the epochs to choose their remote segments.
        case MirrorState::adopting:
            return {.writer = restore, .serves_consumers = false};
    }
    std::unreachable();
}

}  // namespace moldau::replication
