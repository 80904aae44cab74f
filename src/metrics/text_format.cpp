#include <algorithm>
#include <cmath>
#include <iterator>

#include <moldau/base/utf8.h>
#include <moldau/metrics/text_format.h>

namespace moldau::metrics {
namespace {

std::string_view name_of(Type type) {
    switch (type) {
        case Type::gauge:
            return "gauge";
        case Type::histogram:
            return "histogram";
        case Type::counter:
            break;
    }
    return "counter";
}

/// Without a format string, because a scrape may have several hundred thousand lines.
void write_line(std::string& out, std::string_view name, std::string_view labels, std::string_view value) {
    out += name;
    if (!labels.empty()) {
        out += '{';
        out += labels;
        out += '}';
    }
    out += ' ';
    out += value;
    out += '\n';
}

double seconds(std::uint64_t nanoseconds) {
    return static_cast<double>(nanoseconds) / 1e9;
}

void write_histogram(std::string& out, std::string_view name, const std::string& labels,
                     const std::vector<std::uint64_t>& numbers) {
    static const auto bounds = [] {
        std::vector<std::string> texts;
        for (const std::int64_t bound_ns : DurationBuckets::bounds_ns)
            texts.push_back(fmt::format("le=\"{}\"", static_cast<double>(bound_ns) / 1e9));
        texts.emplace_back("le=\"+Inf\"");
        return texts;
    }();
    const std::string bucket = std::string(name) + "_bucket";
    const std::string before = labels.empty() ? "" : labels + ",";
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < bounds.size(); ++i) {
        count += numbers[i];
        write_sample(out, bucket, before + bounds[i], count);
    }
    write_sample(out, std::string(name) + "_sum", labels, seconds(numbers.back()));
    write_sample(out, std::string(name) + "_count", labels, count);
}

}  // namespace

std::string label(std::string_view name, std::string_view value) {
    const bool is_text = is_utf8(value);
    std::string out(name);
    out += "=\"";
    for (const char c : value) {
        if (c == '\\' || c == '"') {
            out += '\\';
            out += c;
        } else if (c == '\n') {
            out += "\\n";
        } else {
            out += is_text || static_cast<unsigned char>(c) < 0x80 ? c : '?';
        }
    }
    out += '"';
    return out;
}

void write_sample(std::string& out, std::string_view name, std::string_view labels, std::int64_t value) {
    const fmt::format_int text(value);
    write_line(out, name, labels, {text.data(), text.size()});
}

void write_sample(std::string& out, std::string_view name, std::string_view labels, std::uint64_t value) {
    const fmt::format_int text(value);
    write_line(out, name, labels, {text.data(), text.size()});
}

void write_sample(std::string& out, std::string_view name, std::string_view labels, double value) {
    write_line(out, name, labels, std::isnan(value) ? "NaN" : fmt::format("{}", value));
}

void write_header(std::string& out, std::string_view name, Type type, std::string_view help) {
    fmt::format_to(std::back_inserter(out), "# HELP {} {}\n# TYPE {} {}\n", name, help, name, name_of(type));
}

void write_metric(std::string& out, const Description& metric, const Series& series) {
    write_header(out, metric.name, metric.type, metric.help);
    for (const auto& [key, numbers] : series) {
        const std::string labels = metric.labels == nullptr ? "" : metric.labels(key);
        if (metric.type == Type::histogram) {
            write_histogram(out, metric.name, labels, numbers);
        } else if (metric.is_duration) {
            write_sample(out, metric.name, labels, seconds(numbers[0]));
        } else if (metric.type == Type::gauge) {
            write_sample(out, metric.name, labels, static_cast<std::int64_t>(numbers[0]));
        } else {
            write_sample(out, metric.name, labels, numbers[0]);
        }
    }
}

}  // namespace moldau::metrics
