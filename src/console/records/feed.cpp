#include "records/feed.h"

#include "responses.h"

namespace moldau::console {
namespace {

constexpr std::size_t max_feeds = 16;
constexpr runtime::Duration send_interval = std::chrono::milliseconds(250);

}  // namespace

class Feed::Stream final : public http::BodyStream {
 public:
    explicit Stream(std::shared_ptr<Feed> feed) : feed_(std::move(feed)) {}
    ~Stream() override {
        feed_->is_cancelled_ = true;
        feed_->changed_.notify_all();
        if (!feed_->is_done_) feed_->cancel();
    }

    runtime::Task<bool> next(std::string& out) override {
        Feed& feed = *feed_;
        runtime::Shard& shard = feed.session().shard();
        const runtime::TimePoint due = runtime::after(feed.sent_at_, send_interval);
        while (!feed.is_done_ && shard.now() < due) co_await feed.changed_.wait(due);
        out += std::exchange(feed.lines_, {});
        if (feed.is_done_) co_return false;
        out += feed.progress_line("progress");
        feed.sent_at_ = shard.now();
        feed.changed_.notify_all();
        co_return true;
    }

 private:
    std::shared_ptr<Feed> feed_;
};

Feed::Feed(const Call& call, FeedOptions options)
    : login_(call.login),
      topic_(std::move(options.topic)),
      partition_(options.partition),
      read_committed_(options.read_committed),
      viewer_(std::move(options.view), call.registry),
      sent_at_(call.session.shard().now()),
      changed_(call.session.shard()),
      feeds_(call.feeds),
      lease_(login_->new_session()) {}

http::Response Feed::start(std::shared_ptr<Feed> feed) {
    Feeds& feeds = feed->feeds_;
    if (feeds.count == max_feeds)
        return error_response(503, fmt::format("this node runs {} searches and tails already; stop one", max_feeds));
    ++feeds.count;
    runtime::spawn(feed->session().shard(), run_to_end(feed, feeds.gate.enter()));
    // The second header keeps nginx from holding the lines back.
    return {.content_type = "application/x-ndjson",
            .headers = {{"Cache-Control", "no-store"}, {"X-Accel-Buffering", "no"}},
            .stream = std::make_unique<Stream>(std::move(feed))};
}

runtime::Task<void> Feed::run_to_end(std::shared_ptr<Feed> feed, runtime::Gate::Hold /*hold*/) {
    const client::Outcome<> outcome = co_await feed->run();
    if (outcome) {
        feed->lines_ += feed->progress_line("end");
    } else {
        Json json;
        const bool has_ended = feed->login_->is_ended();
        json.begin_object().field("error", has_ended ? "the login has ended" : message_of(outcome.error()));
        json.field("status", has_ended ? 401 : status_of(outcome.error()));
        feed->lines_ += json.end_object().take() + "\n";
    }
    feed->session().close();
    feed->is_done_ = true;
    feed->changed_.notify_all();
    --feed->feeds_.count;
}

void Feed::count_read(std::size_t bytes) {
    read_bytes_ += static_cast<std::int64_t>(bytes);
    feeds_.read_bytes += bytes;
}

std::string Feed::progress_line(std::string_view kind) const {
    Json json;
    json.begin_object().key(kind).begin_object().field("bytes", read_bytes_).field("records", read_records_);
    write_progress(json);
    return json.end_object().end_object().take() + "\n";
}

}  // namespace moldau::console
