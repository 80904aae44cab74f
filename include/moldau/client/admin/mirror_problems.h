#pragma once
// Finds the problems of a cluster's mirrors, for `cluster health`. Pure.

#include <vector>

#include <moldau/client/admin/mirrors.h>
#include <moldau/client/admin/problems.h>

namespace moldau::client {

std::vector<Problem> find_mirror_problems(const MirrorOverview& overview);

}  // namespace moldau::client
