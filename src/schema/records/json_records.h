#pragma once
// JSON records as rows. Pure.

#include "json/rules.h"
#include "records/row_plan.h"

namespace moldau::schema::json {

Result<RowPlan> plan_rule(const Rule& rule);

/// Implements RowPlan::decode. It checks the types of the columns, but no other keyword of the schema.
bool decode_row(const Framed& record, RowBuilder& builder, Findings& findings);

}  // namespace moldau::schema::json
