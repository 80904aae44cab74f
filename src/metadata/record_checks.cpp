#include <moldau/config/config_def.h>
#include <moldau/metadata/record_checks.h>

namespace moldau::metadata {

RecordChecks record_checks_of(const ConfigMap& settings) {
    const auto text = [&settings](std::string_view key) {
        const std::string* value = settings.find(key);
        return value != nullptr ? trimmed(*value) : std::string_view();
    };
    const auto is_true = [&text](std::string_view key) {
        return text(key).starts_with('t') || text(key).starts_with('T');
    };
    const auto strategy = [&text](std::string_view key) {
        if (text(key).ends_with(".TopicRecordNameStrategy")) return SubjectStrategy::topic_and_record;
        return text(key).ends_with(".RecordNameStrategy") ? SubjectStrategy::record : SubjectStrategy::topic;
    };
    RecordChecks checks;
    if (is_true("confluent.key.schema.validation")) checks.key = strategy("confluent.key.subject.name.strategy");
    if (is_true("confluent.value.schema.validation")) checks.value = strategy("confluent.value.subject.name.strategy");
    checks.checks_contents = is_true("moldau.schema.content.validation");
    std::string_view context = text("confluent.schema.validation.context.name");
    if (context.starts_with('.')) context.remove_prefix(1);
    if (!context.empty() && context != "default") checks.context = "." + std::string(context);
    return checks;
}

}  // namespace moldau::metadata
