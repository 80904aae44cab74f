#pragma once
// The interface to which the decoders write the values of one record. JsonPrinter and RowBuilder implement it. Pure.
//
// A sink reports mistakes and passed limits to the Findings of its decoder. The decoder must end after a call that
// returns false, and must call Findings::step() between values to learn of a limit.

#include <moldau/base/json.h>
#include <moldau/parquet/schema.h>

#include "findings.h"
#include "records/calendar.h"

namespace moldau::schema {

using parquet::Int128;

class ValueSink {
 public:
    virtual ~ValueSink() = default;

    virtual void null() = 0;
    virtual void boolean(bool value) = 0;
    virtual void integer(std::int64_t value) = 0;
    /// Takes one of Protobuf's integers of 64 bits, which are strings in JSON.
    virtual void wide_integer(Int128 value) = 0;
    virtual void real(float value) = 0;
    virtual void real(double value) = 0;
    /// Requires: valid UTF-8.
    virtual void text(std::string_view value) = 0;
    virtual void bytes(ByteView value) = 0;
    /// Takes a big-endian two's complement.
    virtual bool decimal(ByteView unscaled, int scale, const Path& path) = 0;
    virtual bool time(std::int64_t ticks, TimeType type, const Path& path) = 0;

    // field(), item() and entry() return the sink that takes the child's value. Fields may be omitted.
    virtual void begin_structure() = 0;
    virtual ValueSink& field(std::size_t index, std::string_view name) = 0;
    virtual bool end_structure(const Path& path) = 0;
    virtual void begin_list() = 0;
    virtual ValueSink& item() = 0;
    virtual void end_list() = 0;
    virtual void begin_map() = 0;
    /// `number`: the key if it is an integer or a boolean. Requires: `key` is valid UTF-8.
    virtual ValueSink& entry(std::string_view key, Int128 number) = 0;
    virtual void end_map() = 0;

    /// Returns the text for forms that only JSON has; null if the sink keeps typed values.
    virtual Json* json() = 0;
};

}  // namespace moldau::schema
