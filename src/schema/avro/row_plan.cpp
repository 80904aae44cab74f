// The columns of an Avro schema.

#include "records/avro_records.h"
#include "records/row_builder.h"

namespace moldau::schema::avro {
namespace {

class ColumnPlanner {
 public:
    Result<Column> run(const Type& root) {
        Column column = column_of(root);
        MOLDAU_CHECK(factory_.check(column));
        return column;
    }

 private:
    Column column_of(const Type& type) {
        Column column = unlabelled_column(type);
        if (type.kind == Kind::choice) return column;
        column.type = type.label();
        column.is_named = type.is_named();
        return column;
    }

    Column unlabelled_column(const Type& type) {
        if (type.time) return factory_.leaf(kind_of_time(type));
        if (type.decimal) return decimal_column(*type.decimal);
        switch (type.kind) {
            case Kind::null:
                return factory_.json();
            case Kind::boolean:
                return factory_.leaf(parquet::Kind::boolean);
            case Kind::int32:
                return factory_.leaf(parquet::Kind::int32);
            case Kind::int64:
                return factory_.leaf(parquet::Kind::int64);
            case Kind::float32:
                return factory_.leaf(parquet::Kind::float32);
            case Kind::float64:
                return factory_.leaf(parquet::Kind::float64);
            case Kind::bytes:
            case Kind::fixed:
                return factory_.leaf(type.is_uuid ? parquet::Kind::string : parquet::Kind::binary);
            case Kind::string:
            case Kind::enumeration:
                return factory_.leaf(parquet::Kind::string);
            case Kind::record:
                return record_column(type);
            case Kind::array:
                return factory_.list([&] { return column_of(*type.element); });
            case Kind::map:
                return factory_.map({.kind = parquet::Kind::string}, [&] { return column_of(*type.element); });
            case Kind::choice:
                return union_column(type);
        }
        std::unreachable();
    }

    static parquet::Kind kind_of_time(const Type& type) {
        const auto [form, ticks_per_second] = *type.time;
        if (form == TimeForm::date) return parquet::Kind::date;
        if (form == TimeForm::time || ticks_per_second == nanos_per_second)
            return type.kind == Kind::int32 ? parquet::Kind::int32 : parquet::Kind::int64;
        return form == TimeForm::local ? parquet::Kind::local_timestamp : parquet::Kind::utc_timestamp;
    }

    Column decimal_column(DecimalType type) {
        if (type.precision > max_column_precision) return factory_.json();
        return factory_.leaf({.kind = parquet::Kind::decimal, .precision = type.precision, .scale = type.scale});
    }

    Column record_column(const Type& type) {
        if (!enclosing_.insert(&type).second) return factory_.json();
        Column column = factory_.structure(type.fields.size(), [&](std::size_t index) {
            return named(type.fields[index].name, column_of(*type.fields[index].type));
        });
        enclosing_.erase(&type);
        return column;
    }

    Column union_column(const Type& type) {
        std::vector<const Type*> branches = type.branches;
        std::erase_if(branches, [](const Type* branch) { return branch->kind == Kind::null; });
        if (branches.size() == 1) return column_of(*branches[0]);
        Column column = factory_.structure(branches.size(), [&](std::size_t index) {
            return named(branches[index]->label(), column_of(*branches[index]));
        });
        column.is_union = column.kind == parquet::Kind::structure;
        return column;
    }

    ColumnFactory factory_;
    std::set<const Type*> enclosing_;
};

}  // namespace

Result<RowPlan> plan_type(const Type& type) {
    MOLDAU_TRY(root, ColumnPlanner().run(type));
    return RowPlan{std::move(root), !type.fields.empty(),
                   [&type](const Framed& record, RowBuilder& builder, Findings& findings) {
                       return decode_record(type, record.data, builder.start(), findings);
                   }};
}

}  // namespace moldau::schema::avro
