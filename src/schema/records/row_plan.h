#pragma once
// The columns of one schema and the way to fill them. Each format makes such a plan, and row_reader.cpp runs it. Pure.

#include <functional>

#include "columns.h"
#include "findings.h"

namespace moldau::schema {

class RowBuilder;

/// Borrows from its schema.
struct RowPlan {
    Column root;
    bool has_fields = false;  ///< the children of `root` are the table's columns; otherwise it is the only one
    /// Writes a record to the builder. Returns false after it has reported the reason.
    std::function<bool(const Framed&, RowBuilder&, Findings&)> decode;
};

}  // namespace moldau::schema
