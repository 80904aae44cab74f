#include "records/tail.h"

#include <moldau/client/offsets.h>
#include <moldau/client/single_partition.h>

namespace moldau::console {
namespace {

/// Of one piece of the response.
constexpr std::size_t max_tail_lines = 250;
constexpr std::size_t max_tail_line_bytes = 512 << 10;
constexpr std::int32_t tail_fetch_bytes = 1 << 20;
/// The tail stops fetching while the browser has not read for so long.
constexpr runtime::Duration max_stall = std::chrono::seconds(2);

class Tail final : public Feed {
 public:
    using Feed::Feed;

 private:
    runtime::Task<client::Outcome<>> run() override {
        MOLDAU_CO_TRY(indexes, co_await client::find_partition_indexes(session(), topic_, partition_));
        client::Outage outage(session().shard());
        MOLDAU_CO_TRY(starts, co_await client::list_offsets(session(), topic_, indexes, client::latest_offset,
                                                            read_committed_, outage));
        const client::ConsumerOptions options{.topic = topic_,
                                              .read_committed = read_committed_,
                                              .max_bytes = tail_fetch_bytes,
                                              .max_partition_bytes = tail_fetch_bytes,
                                              .answers_ahead = 1};
        consumer_.emplace(session(), options, starts, std::map<std::int32_t, Offset>());
        const client::Outcome<> followed = co_await follow();
        co_await consumer_->finish();
        co_return followed;
    }

    runtime::Task<client::Outcome<>> follow() {
        const auto visit = [this](const ViewedRecord& record) { return take(record); };
        while (!is_cancelled_) {
            if (session().shard().now() - sent_at_ > max_stall) {
                co_await changed_.wait();
                continue;
            }
            MOLDAU_CO_TRY(fetched, co_await consumer_->next());
            if (!fetched) break;
            for (const client::FetchedPartition& partition : fetched->partitions) {
                count_read(partition.records.size());
                MOLDAU_CO_CHECK(co_await viewer_.read(partition, Offset(Input::max_int64), visit));
            }
        }
        co_return client::Outcome<>();
    }

    bool take(const ViewedRecord& record) {
        ++read_records_;
        if (!viewer_.matches(record)) return true;
        ++matches_;
        if (lines_.empty()) waiting_lines_ = 0;
        if (waiting_lines_ < max_tail_lines && lines_.size() < max_tail_line_bytes) {
            lines_ += viewer_.line_of(record);
            ++waiting_lines_;
        } else {
            ++skipped_;
        }
        return true;
    }

    void write_progress(Json& json) const override {
        json.field("is_live", consumer_.has_value()).field("matches", matches_).field("skipped", skipped_);
    }

    void cancel() override {
        if (consumer_) consumer_->stop();
        Feed::cancel();
    }

    std::optional<client::Consumer> consumer_;
    std::size_t waiting_lines_ = 0;
    std::int64_t matches_ = 0;
    std::int64_t skipped_ = 0;
};

}  // namespace

std::shared_ptr<Feed> make_tail(const Call& call, FeedOptions options) {
    return std::make_shared<Tail>(call, std::move(options));
}

}  // namespace moldau::console
