#pragma once
// A search or a tail: a task that reads records, and a response that carries its lines of JSON to the browser. The two
// share the feed. On the console's shard.
//
// A line is {"record": …}, {"progress": …} or, as the last one, {"end": …} or {"error": …, "status": …}.

#include <memory>
#include <string>

#include "call.h"
#include "records/viewer.h"

namespace moldau::console {

struct FeedOptions {
    std::string topic;
    std::optional<std::int32_t> partition{};  ///< `nullopt`: all
    bool read_committed = true;
    ViewOptions view{};
};

class Feed {
 public:
    Feed(const Call& call, FeedOptions options);
    virtual ~Feed() = default;

    /// Starts the task, and returns the response. Fails if too many feeds are running.
    static http::Response start(std::shared_ptr<Feed> feed);

 protected:
    virtual runtime::Task<client::Outcome<>> run() = 0;
    /// Writes fields about the progress, which the last line has too.
    virtual void write_progress(Json& json) const = 0;
    /// Makes run() end soon, because the browser has left.
    virtual void cancel() { session().close(); }

    client::Session& session() const { return *lease_.session; }
    void count_read(std::size_t bytes);

    const std::shared_ptr<Login> login_;
    const std::string topic_;
    const std::optional<std::int32_t> partition_;
    const bool read_committed_;
    Viewer viewer_;
    std::string lines_;           ///< not sent yet
    runtime::TimePoint sent_at_;  ///< when the response last took the lines
    runtime::Signal changed_;     ///< the lines were taken, the browser has left, or run() has ended
    std::int64_t read_bytes_ = 0;
    std::int64_t read_records_ = 0;
    bool is_cancelled_ = false;

 private:
    class Stream;
    static runtime::Task<void> run_to_end(std::shared_ptr<Feed> feed, runtime::Gate::Hold hold);
    std::string progress_line(std::string_view kind) const;

    Feeds& feeds_;
    Login::Lease lease_;
    bool is_done_ = false;
};

}  // namespace moldau::console
