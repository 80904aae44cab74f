#pragma once
// Finds the record that a request names by `topic`, `partition` and `offset`.

#include "call.h"
#include "records/viewer.h"

namespace moldau::console {

/// Fails with FailureKind::not_found if no record has that offset.
runtime::Task<client::Outcome<>> visit_record(Call& call, Viewer& viewer,
                                              std::function<void(const ViewedRecord&)> visit);

/// Returns options that leave keys and values as they are.
inline ViewOptions undecoded() {
    return {.key_decoder = Decoder::text, .value_decoder = Decoder::text};
}

}  // namespace moldau::console
