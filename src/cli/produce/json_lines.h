#pragma once
// Reads a record from a line as `consume --json` prints it. Pure.

#include <deque>

#include <boost/json/monotonic_resource.hpp>
#include <boost/json/parser.hpp>

#include <moldau/base/ids.h>

#include "produce/lines.h"

namespace moldau::cli {

class JsonLineParser {
 public:
    /// `format` outlives the parser.
    explicit JsonLineParser(const Produce& format);

    /// The record borrows from the line and from the parser, until the next call. Errc::invalid names the member.
    /// `now` is the end of a timestamp that is a span, such as "2h".
    Result<> parse(std::string_view line, Timestamp now, LineRecord& record);

 private:
    using Part = std::optional<ByteView>;

    /// Reads the member `name`, or its form in Base64. `text`: that of the object, if the member may be any JSON.
    Result<Part> read_part(const boost::json::object& object, const std::string& name, std::string_view text);
    Result<> read_headers(const boost::json::value& headers, LineRecord& record);
    Result<> check_names(const boost::json::object& object) const;

    const Produce& format_;
    Bytes buffer_ = Bytes(std::size_t{64} << 10);
    boost::json::monotonic_resource memory_{buffer_.data(), buffer_.size()};
    boost::json::parser parser_;
    std::optional<boost::json::value> line_;
    std::deque<std::string> decoded_;
};

}  // namespace moldau::cli
