#include "batch_check.h"

#include <moldau/protocol/record.h>

namespace moldau::validation {

using metadata::SubjectStrategy;
using protocol::ErrorCode;

namespace {

/// Checks the keys or the values of a batch.
class FieldCheck {
 public:
    FieldCheck(bool is_key, const api::CheckedBatch& batch, const KnownSchemas& known, Findings& findings)
        : is_key_(is_key),
          strategy_(is_key ? batch.checks.key : batch.checks.value),
          topic_(batch.topic),
          context_(batch.checks.context),
          known_(known),
          findings_(findings) {}

    Result<> check(const protocol::RecordView& record, bool checks_content) {
        const std::optional<ByteView>& bytes = is_key_ ? record.key : record.value;
        if (!strategy_ || !bytes) return {};
        const std::optional<schema::Framed> framed = schema::read_prefix(*bytes, find_id_header(record));
        if (!framed) return reject("has no schema id; write it with a serializer for the schema registry");
        if (framed->id != accepted_id_) MOLDAU_CHECK(check_subject(*framed));
        if (!checks_content) return {};
        if (schema_ == nullptr) return reject_unparsed(framed->id);
        const Result<> fits = schema_->check(*framed);
        if (fits) return {};
        return reject(
            fmt::format("does not fit schema {}: {:.300}", schema::id_text(framed->id), fits.error().message));
    }

 private:
    std::string_view name() const { return is_key_ ? "key" : "value"; }

    std::unexpected<Error> reject(std::string_view reason) const {
        return fail(Errc::invalid, fmt::format("the {} {}", name(), reason));
    }

    std::unexpected<Error> reject_unparsed(const schema::SchemaId& id) const {
        return reject(fmt::format("has schema {}, which the broker cannot parse", schema::id_text(id)));
    }

    std::unexpected<Error> doubt(const schema::SchemaId& id, std::string_view reason) {
        findings_.is_doubtful = true;
        return reject(fmt::format("has schema id {}, which {}", schema::id_text(id), reason));
    }

    /// Deserializers take the last header of that name.
    std::optional<ByteView> find_id_header(const protocol::RecordView& record) const {
        std::optional<ByteView> value;
        protocol::HeaderIterator headers = record.headers();
        for (protocol::HeaderView header; headers.next(header);)
            if (header.key == (is_key_ ? schema::key_schema_header : schema::value_schema_header)) value = header.value;
        return value;
    }

    Result<> check_subject(const schema::Framed& framed) {
        accepted_id_.reset();
        if (findings_.ids.size() == max_schemas_in_batch && !findings_.ids.contains(framed.id))
            return reject(fmt::format("passes the limit of {} schemas in one batch", max_schemas_in_batch));
        findings_.ids.insert(framed.id);
        const auto found = known_.find(framed.id);
        if (found == known_.end() || found->second->subjects.empty())
            return doubt(framed.id,
                         context_.empty() ? "is not registered" : "is not registered in context " + context_);
        schema_ = found->second->schema.get();
        const bool is_by_record = strategy_ != SubjectStrategy::topic;
        if (is_by_record && schema_ == nullptr) return reject_unparsed(framed.id);
        // The records of one Protobuf schema may have different messages.
        const bool is_by_message = is_by_record && schema_->format() == schema::Format::protobuf;
        std::string subject = is_by_message  ? schema_->message_of(framed)
                              : is_by_record ? schema_->name()
                                             : std::string(name());
        if (strategy_ != SubjectStrategy::record) subject = topic_ + "-" + subject;
        if (!found->second->subjects.contains(subject))
            return doubt(framed.id, fmt::format("is not in subject '{}'", subject));
        if (!is_by_message) accepted_id_ = framed.id;
        return {};
    }

    const bool is_key_;
    const std::optional<SubjectStrategy> strategy_;
    const std::string& topic_;
    const std::string& context_;
    const KnownSchemas& known_;
    Findings& findings_;
    std::optional<schema::SchemaId> accepted_id_;  ///< of the last record
    const schema::Schema* schema_ = nullptr;       ///< of the last record
};

Findings batch_error(ErrorCode error, std::string message) {
    return {.outcome = {.error = error, .message = std::move(message)}};
}

Findings check_records(const api::CheckedBatch& batch, protocol::RecordIterator records, const KnownSchemas& known,
                       const std::function<bool()>& has_time) {
    Findings findings;
    FieldCheck keys(true, batch, known, findings);
    FieldCheck values(false, batch, known, findings);
    std::vector<protocol::RecordError>& errors = findings.outcome.record_errors;
    const bool checks_contents = has_time != nullptr;
    for (protocol::RecordView record; records.next(record); ++findings.records) {
        if (checks_contents && !has_time())
            return batch_error(ErrorCode::invalid_record,
                               "the check of the batch's contents takes too long; send smaller batches");
        if (!record.value) continue;
        // Both run, and the walk goes on, so that one look-up covers all ids.
        const Result<> key = keys.check(record, checks_contents);
        const Result<> value = values.check(record, checks_contents);
        if ((!key || !value) && errors.size() < max_record_errors)
            errors.push_back({static_cast<std::int32_t>(findings.records), (key ? value : key).error().message});
    }
    if (!records.damage().empty())
        return batch_error(ErrorCode::invalid_record,
                           fmt::format("record {} of the batch is invalid: {}", findings.records, records.damage()));
    if (errors.empty()) return findings;
    findings.outcome.error = ErrorCode::invalid_record;
    findings.outcome.message =
        fmt::format("record {} of the batch: {}", errors.front().batch_index, errors.front().message);
    return findings;
}

}  // namespace

Findings check_batch(const api::CheckedBatch& batch, const KnownSchemas& known, protocol::Decompressor& decompressor,
                     const std::function<bool()>& has_time) {
    const protocol::ParsedBatch parsed = protocol::parse_batch(batch.records);
    if (parsed.status != protocol::BatchStatus::whole || !parsed.batch.codec()) return {};
    const protocol::BatchView view = parsed.batch;
    const Result<ByteView> section = decompressor.decompress(*view.codec(), view.records(), max_checked_batch_bytes);
    const bool is_too_large = std::max(decompressor.output_bytes(), view.records().size()) >= max_checked_batch_bytes;
    Findings findings = section ? check_records(batch, {*section, view.count()}, known, has_time)
                                : batch_error(is_too_large ? ErrorCode::message_too_large : ErrorCode::invalid_record,
                                              section.error().message);
    decompressor.release_excess();
    // Producers retry a batch that was damaged on its way.
    if (findings.outcome.error != ErrorCode::none && view.computed_crc() != view.crc()) return {};
    return findings;
}

}  // namespace moldau::validation
