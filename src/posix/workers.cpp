#include <moldau/posix/workers.h>

#include "io_pool.h"

namespace moldau::posix {
namespace {

class WorkerPool final : public runtime::Workers {
 public:
    WorkerPool(const char* name, unsigned max_threads) : pool_(name, max_threads, IoPool::OnDemand{}) {}
    void post(runtime::Work& work) override { pool_.post(work); }

 private:
    IoPool pool_;
};

}  // namespace

std::unique_ptr<runtime::Workers> make_workers(const char* name, unsigned max_threads) {
    return std::make_unique<WorkerPool>(name, max_threads);
}

}  // namespace moldau::posix
