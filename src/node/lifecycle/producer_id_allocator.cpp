#include "producer_id_allocator.h"

#include <utility>

#include <moldau/metadata/mirrors.h>

namespace moldau::node {

runtime::Task<Result<ProducerId>> ProducerIdAllocator::next(const metadata::Image& image) {
    if (next_ < metadata::first_separate_producer_id && metadata::has_mirrors(image)) next_ = end_;
    return take_next();
}

runtime::Task<Result<ProducerId>> ProducerIdAllocator::take_next() {
    const auto deadline = runtime::after(shard_.now(), ActiveController::default_patience);
    while (true) {
        while (next_ == end_) MOLDAU_CO_CHECK(co_await allocate_block(deadline));
        const ProducerId id = next_;
        ++next_;
        if (!partitions_.is_taken(id)) co_return id;
    }
}

runtime::Task<Result<>> ProducerIdAllocator::allocate_block(runtime::TimePoint deadline) {
    if (shard_.now() >= deadline) co_return fail(Errc::timed_out, "no block of producer ids came in time");
    if (is_allocating_) {
        co_await allocated_.wait(deadline);
        co_return Result<>{};
    }
    is_allocating_ = true;
    protocol::AllocateProducerIdsRequest request;
    request.broker_id = broker_;
    request.broker_epoch = lifecycle_.epoch();
    const auto block = co_await controller_.ask(shard_, request, deadline - shard_.now());
    is_allocating_ = false;
    allocated_.notify_all();
    if (!block) co_return std::unexpected(block.error());
    if (block->error_code != protocol::ErrorCode::none)
        co_return fail(Errc::closed, fmt::format("the controller gives no producer ids: {}", block->error_code));
    next_ = block->producer_id_start;
    end_ = block->producer_id_start + block->producer_id_len;
    co_return Result<>{};
}

}  // namespace moldau::node
