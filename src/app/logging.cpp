#include "logging.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <string>
#include <unistd.h>

#include <fmt/format.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <moldau/base/log.h>
#include <moldau/base/redaction.h>
#include <moldau/base/utf8.h>
#include <moldau/posix/log_output.h>
#include <moldau/base/json.h>

namespace moldau::app {
namespace {

constexpr const char* json_logger_name = "json";

/// Returns a JSON string with its quotes. Clients may send names that are not UTF-8, which JSON cannot hold.
std::string json_string(std::string_view text) {
    return Json().value(as_utf8(text)).take();
}

/// Lines that nobody reads are dropped, and counted where the next one can be written.
class StandardError final : public spdlog::sinks::base_sink<std::mutex> {
 public:
    explicit StandardError(LogFormat format) : format_(format) {}

 private:
    void sink_it_(const spdlog::details::log_msg& message) override {
        if (dropped_ > 0) {
            const std::string notice =
                fmt::format("({} lines are missing here: standard error was not read)", dropped_);
            const bool is_written = format_ == LogFormat::json
                                        ? write({message.logger_name, spdlog::level::warn, notice})
                                        : posix::write_line(STDERR_FILENO, notice + '\n');
            if (is_written) dropped_ = 0;
        }
        if (!write(message)) ++dropped_;
    }
    void flush_() override {}

    bool write(spdlog::details::log_msg message) {
        std::string quoted;
        if (format_ == LogFormat::json) {
            quoted = json_string({message.payload.data(), message.payload.size()});
            message.payload = quoted;
        }
        spdlog::memory_buf_t line;
        formatter_->format(message, line);
        return posix::write_line(STDERR_FILENO, {line.data(), line.size()});
    }

    const LogFormat format_;
    std::size_t dropped_ = 0;
};

void write_to(spdlog::logger& logger, log::Level level, std::string_view line) {
    constexpr spdlog::level::level_enum levels[] = {spdlog::level::debug, spdlog::level::info, spdlog::level::warn,
                                                    spdlog::level::err};
    logger.log(levels[static_cast<int>(level)], spdlog::string_view_t(line.data(), line.size()));
}

}  // namespace

void set_up_logging(bool verbose, LogFormat format) {
    const bool is_json = format == LogFormat::json;
    auto logger =
        std::make_shared<spdlog::logger>(is_json ? json_logger_name : "text", std::make_shared<StandardError>(format));
    // UTC, as times on the command line that name no zone.
    logger->set_pattern(
        is_json ? R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l","message":%v})" : "%Y-%m-%dT%H:%M:%S.%eZ %-7l %v",
        spdlog::pattern_time_type::utc);
    logger->set_level(spdlog::level::debug);
    if (is_json) spdlog::register_logger(logger);
    log::set_sink([logger](log::Level level, std::string_view line) { write_to(*logger, level, line); },
                  verbose ? log::Level::debug : log::Level::info);
}

void tell(std::string_view line, log::Level level) {
    const std::string shown = redacted(line);
    if (const auto logger = spdlog::get(json_logger_name)) return write_to(*logger, level, shown);
    (void)posix::write_line(STDERR_FILENO, shown + '\n');
}

void announce_like_kafka(NodeId node) {
    const char* wanted = std::getenv("MOLDAU_KAFKA_START_LINE");
    if (wanted == nullptr || *wanted == '\0') return;
    const std::string line = fmt::format(
        "in Apache Kafka's words: Transitioning from RECOVERY to RUNNING; [KafkaServer id={}] started; Kafka Server "
        "started",
        node.value());
    if (spdlog::get(json_logger_name)) return tell(line, log::Level::info);
    (void)posix::write_line(STDOUT_FILENO, line + '\n');
}

}  // namespace moldau::app
