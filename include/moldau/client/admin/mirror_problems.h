#pragma once
// What is wrong with the mirrors of a cluster, for `cluster health`. Pure.

#include <vector>

#include <moldau/client/admin/mirrors.h>
#include <moldau/client/admin/problems.h>

namespace moldau::client {

std::vector<Problem> find_mirror_problems(const MirrorOverview& overview);

}  // namespace moldau::client
