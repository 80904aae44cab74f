#pragma once
// The cluster's min.insync.replicas, which the controller raises to 2 unless an operator has chosen a value (ADR 0037).

#include <moldau/controller/controller.h>

namespace moldau::controller {

/// Raises it. Topics with two replicas get the former value as their own, because they would otherwise refuse records
/// whenever one node is down. Their records come first, so any controller can go on from a prefix.
Steps raise_min_in_sync(const metadata::Image& image);

/// If `made` changes the value for all brokers, adds the record that says whether an operator has chosen 1.
void note_chosen_min_in_sync(const metadata::Image& image, Records& made);

}  // namespace moldau::controller
