#pragma once
// The broker's part of `moldau table resume`: a topic gets the table of another one whose records it has.

#include "round.h"

namespace moldau::tables {

/// `reading` points to a consumer while that runs, so that the caller can stop it.
runtime::Task<Result<>> take_over(client::Session& session, const metadata::Table& table, const Options& options,
                                  client::Consumer*& reading);

}  // namespace moldau::tables
