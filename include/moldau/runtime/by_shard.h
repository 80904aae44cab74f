#pragma once
// Work on many things that live on several shards, with one hop for each slice of a shard.

#include <map>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include <moldau/runtime/async.h>

namespace moldau::runtime {

namespace detail {
template <class R>
struct AllOf {
    using type = std::vector<R>;
};
template <>
struct AllOf<void> {
    using type = void;
};
}  // namespace detail

/// Calls `work` on each shard that some of `items` live on, with vectors of those items in their order: one for each
/// slice of `chore`. Returns the results in the order of the shards' indexes; nothing if `work` returns nothing.
/// `shard_of(item)` is the shard of an item. `work` must not wait. Requires: called on `home`.
template <class Item, class ShardOf, class Call>
Task<typename detail::AllOf<std::invoke_result_t<Call&, std::vector<Item>>>::type> by_shard(Shard& home, Chore chore,
                                                                                            std::vector<Item> items,
                                                                                            ShardOf shard_of,
                                                                                            Call work) {
    using R = std::invoke_result_t<Call&, std::vector<Item>>;
    // Slices of one shard keep their order.
    std::multimap<unsigned, std::pair<Shard*, std::vector<Item>>> slices;
    std::map<unsigned, std::vector<Item>*> last_slices;
    const std::size_t slice_items = home.slice_items(chore);
    for (Item& item : items) {
        Shard& shard = shard_of(item);
        std::vector<Item>*& last = last_slices[shard.index()];
        if (last == nullptr || last->size() == slice_items)
            last = &slices.emplace(shard.index(), std::pair(&shard, std::vector<Item>()))->second.second;
        last->push_back(std::move(item));
    }
    std::conditional_t<std::is_void_v<R>, std::monostate, typename detail::AllOf<R>::type> results;
    for (auto& [index, slice] : slices) {
        bool is_used_up = false;
        co_await call_on(home, *slice.first, [&] {
            is_used_up = slice.first->charge(chore, slice.second.size());
            if constexpr (std::is_void_v<R>) {
                work(std::move(slice.second));
            } else {
                results.push_back(work(std::move(slice.second)));
            }
        });
        if (is_used_up && slice.first == &home) co_await next_slice(home);
    }
    if constexpr (!std::is_void_v<R>) co_return results;
}

}  // namespace moldau::runtime
