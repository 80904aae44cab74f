#include "io_pool.h"

#include <algorithm>
#include <pthread.h>
#include <system_error>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>

#include "system_error.h"

namespace moldau::posix {

IoPool::IoPool(const char* name, unsigned max_threads, StartThread start_thread)
    : name_(name), max_threads_(max_threads), start_thread_(std::move(start_thread)) {
    MOLDAU_ASSERT(max_threads > 0);
    threads_.reserve(max_threads);  // afterwards nothing but the system can fail
    const std::lock_guard lock(mutex_);
    add_thread();
}

IoPool::~IoPool() {
    std::deque<Queue> dropped;
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
        dropped.swap(queues_);
    }
    for (std::size_t i = 0; i < threads_.size(); ++i) ::sem_post(&posted_.native);
    for (std::thread& thread : threads_) thread.join();
    for (const Queue& queue : dropped)
        for (runtime::Work* work = queue.first; work != nullptr;) std::exchange(work, work->next)->drop();
}

void IoPool::post(runtime::Work& work) {
    work.next = nullptr;
    std::unique_lock lock(mutex_);
    if (stopping_) {
        lock.unlock();
        return work.drop();
    }
    const std::thread::id poster = std::this_thread::get_id();
    const auto queue = std::ranges::find(queues_, poster, &Queue::poster);
    if (queue == queues_.end()) {
        queues_.push_back({.poster = poster, .first = &work, .last = &work});
    } else {
        queue->last = queue->last->next = &work;
    }
    ++queued_;
    if (queued_ > idle_ && threads_.size() < max_threads_) start_another();
    // A thread that wakes on this core may run at once, and would block on the mutex.
    lock.unlock();
    ::sem_post(&posted_.native);
}

// A limit on threads is no reason to end, nor to lose what was posted: those that are there come to it.
void IoPool::start_another() {
    try {
        add_thread();
        lacks_threads_ = false;
    } catch (const std::system_error& error) {
        if (!std::exchange(lacks_threads_, true))
            log::warn("cannot start another thread for disk I/O ({}); continuing with {} of {}", error.what(),
                      threads_.size(), max_threads_);
    }
}

void IoPool::serve() {
    pthread_setname_np(pthread_self(), name_);
    is_pool_thread_ = true;
    std::unique_lock lock(mutex_);
    while (true) {
        ++idle_;
        lock.unlock();
        uninterrupted([this] { return ::sem_wait(&posted_.native); });
        lock.lock();
        --idle_;
        if (stopping_) return;
        Queue queue = queues_.front();
        queues_.pop_front();
        runtime::Work* const work = std::exchange(queue.first, queue.first->next);
        if (queue.first != nullptr) queues_.push_back(queue);
        --queued_;
        lock.unlock();
        work->run();
        lock.lock();
    }
}

}  // namespace moldau::posix
