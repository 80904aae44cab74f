#include <limits>

#include <fmt/format.h>

#include <moldau/client/admin/reset.h>

namespace moldau::cli {

namespace {

using Kind = ResetTarget::Kind;

Offset shifted(Offset from, std::int64_t by) {
    std::int64_t sum = 0;
    if (__builtin_add_overflow(from.value(), by, &sum))
        sum = by < 0 ? std::numeric_limits<std::int64_t>::min() : std::numeric_limits<std::int64_t>::max();
    return Offset(sum);
}

ResetStep step_within_log(const ResetInput& input, Offset wanted) {
    ResetStep step{input.partition, input.committed, wanted, {}};
    if (wanted > input.log_end) {
        step.offset = input.log_end;
        step.notice =
            fmt::format("{}: offset {} is beyond the end; using {}", to_text(input.partition), wanted, input.log_end);
    } else if (wanted < input.log_start) {
        step.offset = input.log_start;
        step.notice = fmt::format("{}: offset {} is before the first record; using {}", to_text(input.partition),
                                  wanted, input.log_start);
    }
    return step;
}

ResetStep step_at_time(const ResetInput& input) {
    ResetStep step{input.partition, input.committed, input.at_time, {}};
    if (input.at_time == no_offset) {
        step.offset = input.log_end;
        step.notice = fmt::format("{}: no record has that time or a later one; using the end offset {}",
                                  to_text(input.partition), input.log_end);
    }
    return step;
}

Outcome<ResetStep> step_of(const ResetTarget& target, const ResetInput& input, Advisor advisor) {
    const auto at = [&input](Offset offset) { return ResetStep{input.partition, input.committed, offset, {}}; };
    switch (target.kind) {
        case Kind::earliest:
            return at(input.log_start);
        case Kind::latest:
            return at(input.log_end);
        case Kind::current:
            return at(input.committed.value_or(input.log_end));
        case Kind::offset:
            return step_within_log(input, Offset(target.value));
        case Kind::file:
            return step_within_log(input, input.in_file);
        case Kind::time:
        case Kind::ago:
            return step_at_time(input);
        case Kind::shift:
            break;
    }
    if (!input.committed)
        return failed(FailureKind::other,
                      to_text(input.partition) + ": nothing is committed" + advisor(Cause::no_offset_to_shift));
    return step_within_log(input, shifted(*input.committed, target.value));
}

}  // namespace

Outcome<std::vector<ResetStep>> plan_reset(const ResetTarget& target, const std::vector<ResetInput>& inputs,
                                           Advisor advisor) {
    std::vector<ResetStep> steps;
    for (const ResetInput& input : inputs) {
        MOLDAU_TRY(step, step_of(target, input, advisor));
        steps.push_back(std::move(step));
    }
    return steps;
}

}  // namespace moldau::cli
