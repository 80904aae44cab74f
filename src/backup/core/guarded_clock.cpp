#include <algorithm>
#include <cstdlib>

#include <moldau/backup/guarded_clock.h>

namespace moldau::backup {
namespace {

constexpr std::int64_t max_drift_ms = 10'000;
constexpr std::int64_t longest_trial_ms = 10 * 60'000;
constexpr std::chrono::hours lasting_jump{1};

}  // namespace

GuardedClock::Reading GuardedClock::read(Timestamp wall, runtime::TimePoint now, std::int64_t delay_ms) {
    const Setting present{wall.value() - now.time_since_epoch() / std::chrono::milliseconds(1), now};
    const auto follows = [&present](std::optional<Setting>& setting) {
        if (!setting || std::abs(present.offset_ms - setting->offset_ms) > max_drift_ms) return false;
        setting->offset_ms = present.offset_ms;
        return true;
    };
    if (follows(accepted_)) {
        jumped_.reset();
    } else if (!is_trusted_) {
        accepted_ = present;
    } else if (!follows(jumped_)) {
        jumped_ = present;
    } else if (now - jumped_->since >= lasting_jump) {
        accepted_ = std::exchange(jumped_, std::nullopt);
    }
    const std::chrono::milliseconds trial(std::min(delay_ms / 10, longest_trial_ms));
    is_trusted_ = is_trusted_ || now - accepted_->since >= trial;
    const Timestamp steady = wall + (accepted_->offset_ms - present.offset_ms);
    return {std::min(wall, steady), std::max(wall, steady), is_trusted_};
}

}  // namespace moldau::backup
