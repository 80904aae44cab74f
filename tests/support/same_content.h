#pragma once
// Compares two images of the metadata.

#include <algorithm>

#include <moldau/metadata/image.h>

namespace moldau::metadata {

/// Ignores the parts of the log that they stand for.
inline bool same_content(const Image& a, const Image& b) {
    const auto same_topic = [](const auto& x, const auto& y) {
        return x.first == y.first && (x.second == y.second || *x.second == *y.second);
    };
    return a.features == b.features && a.brokers == b.brokers && a.controllers == b.controllers &&
           a.topics_by_id.size() == b.topics_by_id.size() &&
           std::equal(a.topics_by_id.begin(), a.topics_by_id.end(), b.topics_by_id.begin(), same_topic) &&
           a.configs == b.configs && a.next_producer_id == b.next_producer_id && a.client_quotas == b.client_quotas &&
           a.acls == b.acls && a.scram_credentials == b.scram_credentials && a.delegation_tokens == b.delegation_tokens;
}

}  // namespace moldau::metadata
