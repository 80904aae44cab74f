#include "batch_check.h"

#include <moldau/validation/subjects.h>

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
          checks_contents_(batch.checks.checks_contents),
          known_(known),
          findings_(findings) {}

    Result<> check(const protocol::RecordView& record, bool may_read_content) {
        const std::optional<ByteView>& bytes = is_key_ ? record.key : record.value;
        if (!strategy_ || !bytes) return {};
        detail_.clear();
        const std::optional<ByteView> header = find_id_header(record, is_key_);
        const std::optional<schema::Framed> framed = schema::read_prefix(*bytes, header);
        if (!framed) return reject("has no schema id; write it with a serializer for the schema registry");
        if (framed->id != accepted_id_) MOLDAU_CHECK(check_subject(*framed));
        // A consumer that ignores headers takes the first bytes for an id. They may also be the start of the content.
        const std::optional<schema::Framed> prefix = header ? schema::read_prefix(*bytes, std::nullopt) : std::nullopt;
        if (!checks_contents_ && !prefix) return {};
        if (!may_read_content) return reject("needs a check of its content");
        Result<> fits = check_content(*framed);
        if (fits || checks_contents_) return fits;
        return check_prefix(*prefix);
    }

    /// Of the last rejection.
    ErrorDetail detail() const { return {listed_, detail_}; }

 private:
    Result<> check_content(const schema::Framed& framed) {
        if (listed_->schema == nullptr) return reject_unparsed(framed.id);
        const Result<> fits = listed_->schema->check(framed);
        if (fits) return {};
        detail_ = fmt::format(": {:.300}", fits.error().message);
        return reject(fmt::format("does not fit schema {}", schema::id_text(framed.id)));
    }

    Result<> check_prefix(const schema::Framed& prefix) {
        detail_.clear();
        Result<> is_own = check_subject(prefix);
        const bool is_unregistered = findings_.ids.contains(prefix.id) && !known_.contains(prefix.id);
        return is_unregistered ? Result<>() : std::move(is_own);
    }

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

    Result<> check_subject(const schema::Framed& framed) {
        accepted_id_.reset();
        if (findings_.ids.size() == max_schemas_in_batch && !findings_.ids.contains(framed.id))
            return reject(fmt::format("exceeds the limit of {} schemas in one batch", max_schemas_in_batch));
        findings_.ids.insert(framed.id);
        const auto found = known_.find(framed.id);
        if (found == known_.end() || found->second->subjects.empty())
            return doubt(framed.id,
                         context_.empty() ? "is not registered" : "is not registered in context " + context_);
        listed_ = found->second;
        const schema::Schema* parsed = listed_->schema.get();
        const bool is_by_record = strategy_ != SubjectStrategy::topic;
        if (is_by_record && parsed == nullptr) return reject_unparsed(framed.id);
        const bool is_by_message = is_by_record && parsed->format() == schema::Format::protobuf;
        const std::string subject = subject_of(*strategy_, topic_, is_key_, parsed, framed);
        if (!listed_->subjects.contains(subject)) {
            if (!is_by_record) return doubt(framed.id, fmt::format("is not in subject '{}'", subject));
            detail_ = fmt::format(", '{}'", subject);
            return doubt(framed.id, "is not in the subject for its record's name");
        }
        if (!is_by_message) accepted_id_ = framed.id;
        return {};
    }

    const bool is_key_;
    const std::optional<SubjectStrategy> strategy_;
    const std::string& topic_;
    const std::string& context_;
    const bool checks_contents_;
    const KnownSchemas& known_;
    Findings& findings_;
    std::optional<schema::SchemaId> accepted_id_;           ///< of the last record
    std::shared_ptr<const registry::ListedSchema> listed_;  ///< of the last record
    std::string detail_;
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
    const bool is_thorough = has_time != nullptr;
    for (protocol::RecordView record; records.next(record); ++findings.records) {
        if (is_thorough && !has_time())
            return batch_error(ErrorCode::invalid_record,
                               "the check of the batch's contents takes too long; send smaller batches");
        if (!record.value) continue;
        // Both run, and the walk goes on, so that one look-up covers all ids.
        const Result<> key = keys.check(record, is_thorough);
        const Result<> value = values.check(record, is_thorough);
        if ((key && value) || errors.size() == max_record_errors) continue;
        errors.push_back({static_cast<std::int32_t>(findings.records), (key ? value : key).error().message});
        findings.details.push_back((key ? values : keys).detail());
        if (!is_thorough) break;
    }
    if (!records.damage().empty())
        return batch_error(ErrorCode::invalid_record,
                           fmt::format("record {} of the batch is invalid: {}", findings.records, records.damage()));
    if (!errors.empty()) findings.outcome.error = ErrorCode::invalid_record;
    return findings;
}

}  // namespace

Findings check_batch(const api::CheckedBatch& batch, const KnownSchemas& known, protocol::Decompressor& decompressor,
                     std::size_t max_bytes, const std::function<bool()>& has_time) {
    const protocol::ParsedBatch parsed = protocol::parse_batch(batch.records);
    if (parsed.status != protocol::BatchStatus::whole || !parsed.batch.codec()) return {};
    const protocol::BatchView view = parsed.batch;
    const Result<ByteView> section = decompressor.decompress(*view.codec(), view.records(), max_bytes);
    const std::size_t bytes = std::max(decompressor.output_bytes(), view.records().size());
    Findings findings = section
                            ? check_records(batch, {*section, view.count()}, known, has_time)
                            : batch_error(bytes >= max_bytes ? ErrorCode::message_too_large : ErrorCode::invalid_record,
                                          section.error().message);
    findings.bytes = bytes;
    decompressor.release_excess();
    // Producers retry a batch that was damaged on its way.
    if (findings.outcome.error != ErrorCode::none && view.computed_crc() != view.crc()) return {.bytes = bytes};
    return findings;
}

}  // namespace moldau::validation
