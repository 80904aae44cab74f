#include <pthread.h>
#include <sched.h>

#include <moldau/base/assert.h>
#include <moldau/posix/shards.h>

#include "cpu_quota.h"
#include "posix_shard.h"

namespace moldau::posix {

unsigned available_processors() {
    cpu_set_t mask;
    const unsigned allowed = sched_getaffinity(0, sizeof mask, &mask) == 0
                                 ? static_cast<unsigned>(CPU_COUNT(&mask))
                                 : std::max(1U, std::thread::hardware_concurrency());
    return std::min(allowed, cpu_quota().value_or(allowed));
}

Shards::Shards(ShardsOptions options) {
    const unsigned count = options.count > 0 ? options.count : available_processors();
    const auto start = std::chrono::steady_clock::now();
    for (unsigned i = 0; i < count + (options.with_control ? 1 : 0); ++i) {
        std::string name = i < count ? fmt::format("shard {}", i) : "the control thread";
        shards_.push_back(std::make_unique<PosixShard>(i, std::move(name), start, options.slow_turn_limit));
        if (i < count) views_.push_back(shards_.back().get());
    }
}

runtime::Shard& Shards::control() const {
    MOLDAU_ASSERT(shards_.size() > views_.size());
    return *shards_.back();
}

Shards::~Shards() {
    stop();
    join();
    // What is dropped may hold coroutines of any shard, sockets and timers: all shards must still be there.
    for (auto& shard : shards_) shard->mark_ended();
    for (auto& shard : shards_) shard->drop_everything();
}

void Shards::start() {
    MOLDAU_ASSERT(threads_.empty());
    for (auto& shard : shards_) {
        threads_.emplace_back([&shard, is_control = shard->index() >= views_.size()] {
            pthread_setname_np(pthread_self(),
                               is_control ? "control" : fmt::format("shard-{}", shard->index()).c_str());
            shard->run();
        });
    }
}

void Shards::stop() {
    for (auto& shard : shards_) shard->stop();
}

void Shards::join() {
    for (std::thread& thread : threads_) thread.join();
    threads_.clear();
}

}  // namespace moldau::posix
