#include <algorithm>
#include <iterator>

#include <moldau/controller/steps.h>

namespace moldau::controller {

std::suspend_always Steps::promise_type::yield_value(std::optional<VersionedRecord> record) const {
    ++slice->effort;
    if (record) slice->records.push_back(*std::move(record));
    return {};
}

std::suspend_always Steps::promise_type::yield_value(Records records) const {
    std::ranges::move(records, std::back_inserter(slice->records));
    return {};
}

std::suspend_always Steps::promise_type::yield_value(Effort effort) const {
    slice->effort += effort.units;
    return {};
}

std::suspend_never Steps::promise_type::yield_value(Grouping grouping) const {
    slice->grouping = grouping;
    return {};
}

std::suspend_always Steps::promise_type::yield_value(Steps steps) {
    inner = std::make_unique<Steps>(std::move(steps));
    return {};
}

Steps Steps::of(Records records, Grouping grouping) {
    co_yield grouping;
    co_yield std::move(records);
}

Steps::~Steps() {
    if (handle_) handle_.destroy();
}

bool Steps::advance(Slice& slice, std::size_t max_effort) {
    promise_type& promise = handle_.promise();
    while (!handle_.done()) {
        if (promise.inner && promise.inner->advance(slice, max_effort)) return true;
        promise.inner.reset();
        if (slice.effort >= max_effort) return true;
        promise.slice = &slice;
        handle_.resume();
    }
    return false;
}

Slice Steps::finish() {
    Slice slice;
    advance(slice, SIZE_MAX);
    return slice;
}

}  // namespace moldau::controller
