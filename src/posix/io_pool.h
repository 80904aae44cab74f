#pragma once
// The threads that wait for devices, so that shards never do. Owned by PosixDisk. Thread-safe.

#include <deque>
#include <functional>
#include <mutex>
#include <semaphore.h>
#include <thread>
#include <vector>

#include <moldau/runtime/shard.h>

namespace moldau::posix {

class IoPool {
 public:
    /// Makes a thread that runs `body`; throws std::system_error where the system gives none.
    using StartThread = std::function<std::thread(std::function<void()> body)>;

    /// Begins with one thread, and throws where the system does not give that. `name`: of its threads, as debuggers and
    /// profilers show them. Requires: max_threads > 0.
    explicit IoPool(const char* name, unsigned max_threads, StartThread start_thread = start_std_thread);
    struct OnDemand {};
    /// Begins without a thread.
    IoPool(const char* name, unsigned max_threads, OnDemand)
        : name_(name), max_threads_(max_threads), start_thread_(start_std_thread) {}
    ~IoPool();  ///< waits for what runs and drops what is queued

    /// Runs as many at once as there may be threads; fewer while the system gives no more. What one thread posts begins
    /// in order. Threads that post take turns: a vote of the metadata quorum does not wait for all that a shard has
    /// queued.
    void post(runtime::Work& work);

    /// Returns whether the calling thread belongs to any pool, and so may wait.
    static bool is_pool_thread() { return is_pool_thread_; }

 private:
    static inline thread_local bool is_pool_thread_ = false;

    static std::thread start_std_thread(std::function<void()> body) { return std::thread(std::move(body)); }
    void serve();
    void start_another();
    void add_thread() {
        threads_.push_back(start_thread_([this] { serve(); }));
    }

    /// What one thread has posted and no thread of the pool has taken yet; never empty.
    struct Queue {
        std::thread::id poster;
        runtime::Work* first;
        runtime::Work* last;
    };

    /// A condition variable needs a further system call after each wait, and std::counting_semaphore spins.
    struct Semaphore {
        Semaphore() { ::sem_init(&native, 0, 0); }
        Semaphore(const Semaphore&) = delete;
        Semaphore& operator=(const Semaphore&) = delete;
        ~Semaphore() { ::sem_destroy(&native); }
        sem_t native{};
    };

    const char* const name_;
    const unsigned max_threads_;
    const StartThread start_thread_;
    Semaphore posted_;          // counts the queued works
    std::mutex mutex_;          // guards all below
    std::deque<Queue> queues_;  // the next to be served comes first
    unsigned queued_ = 0;
    unsigned idle_ = 0;  // threads that wait
    bool stopping_ = false;
    bool lacks_threads_ = false;  // the log says so
    std::vector<std::thread> threads_;
};

}  // namespace moldau::posix
