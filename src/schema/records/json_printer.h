#pragma once
// Writes the values of a record as JSON on one line. docs/reference/schemas/formats.md describes the forms. Pure.

#include <moldau/base/base64.h>
#include <moldau/base/function_ref.h>

#include "records/binary.h"
#include "records/decimal.h"
#include "records/value_sink.h"

namespace moldau::schema {

class JsonPrinter final : public ValueSink {
 public:
    explicit JsonPrinter(Findings& findings) : findings_(findings) {}

    /// Returns the text, and begins the next.
    std::string take() {
        check_size();
        std::string text = out_.take();
        out_.clear();
        return text;
    }

    void null() override { out_.null(); }
    void boolean(bool value) override { out_.value(value); }
    void integer(std::int64_t value) override { out_.value(value); }
    void wide_integer(Int128 value) override { out_.value(integer_text(value)); }
    void real(float value) override { write_real(value, out_); }
    void real(double value) override { write_real(value, out_); }
    void text(std::string_view value) override { out_.value(value); }
    void bytes(ByteView value) override { out_.value(base64(value)); }

    bool decimal(ByteView unscaled, int scale, const Path& /*path*/) override {
        const std::optional<Decimal> number = Decimal::from_bytes(unscaled, scale);
        if (!number) return findings_.pass_limit("digits in a decimal", max_decimal_digits);
        out_.json(number->text());
        return true;
    }

    bool time(std::int64_t ticks, TimeType type, const Path& /*path*/) override {
        const std::int64_t count = type.form == TimeForm::date ? ticks * seconds_per_day : ticks;
        const std::optional<std::string> text = time_text(Instant::from_ticks(count, type.ticks_per_second), type.form);
        text ? out_.value(*text) : out_.value(ticks);
        return true;
    }

    void begin_structure() override { out_.begin_object(); }
    JsonPrinter& field(std::size_t /*index*/, std::string_view name) override { return entry(name, 0); }
    bool end_structure(const Path& /*path*/) override {
        out_.end_object();
        return true;
    }

    void begin_list() override { out_.begin_array(); }
    JsonPrinter& item() override {
        check_size();
        return *this;
    }
    void end_list() override { out_.end_array(); }

    void begin_map() override { out_.begin_object(); }
    JsonPrinter& entry(std::string_view key, Int128 /*number*/) override {
        out_.key(key);
        return item();
    }
    void end_map() override { out_.end_object(); }

    Json* json() override { return &out_; }

 private:
    /// Every value adds output, so this also bounds the time for values that take no input.
    void check_size() {
        if (out_.text().size() > max_record_bytes) findings_.pass_limit("bytes of JSON", max_record_bytes);
    }

    Findings& findings_;
    Json out_;
};

/// Returns the JSON of the record that `decode` writes.
inline Result<std::string> print_record(FunctionRef<bool(JsonPrinter&, Findings&)> decode) {
    Findings findings;
    JsonPrinter printer(findings);
    const bool verdict = decode(printer, findings);
    std::string text = verdict ? printer.take() : "";
    MOLDAU_CHECK(findings.result(verdict));
    return text;
}

}  // namespace moldau::schema
