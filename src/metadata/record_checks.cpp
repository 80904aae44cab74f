#include <moldau/config/config_def.h>
#include <moldau/metadata/record_checks.h>

namespace moldau::metadata {
namespace {

SubjectStrategy strategy_of(const ConfigMap& settings, std::string_view key) {
    const std::string_view name = trimmed_setting(settings, key);
    if (name.ends_with(".TopicRecordNameStrategy")) return SubjectStrategy::topic_and_record;
    return name.ends_with(".RecordNameStrategy") ? SubjectStrategy::record : SubjectStrategy::topic;
}

}  // namespace

std::string_view trimmed_setting(const ConfigMap& settings, std::string_view key) {
    const std::string* value = settings.find(key);
    return value != nullptr ? trimmed(*value) : std::string_view();
}

SubjectStrategy key_strategy_of(const ConfigMap& settings) {
    return strategy_of(settings, "confluent.key.subject.name.strategy");
}

SubjectStrategy value_strategy_of(const ConfigMap& settings) {
    return strategy_of(settings, "confluent.value.subject.name.strategy");
}

RecordChecks record_checks_of(const ConfigMap& settings) {
    const auto text = [&settings](std::string_view key) { return trimmed_setting(settings, key); };
    const auto is_true = [&text](std::string_view key) {
        return text(key).starts_with('t') || text(key).starts_with('T');
    };
    RecordChecks checks;
    if (is_true("confluent.key.schema.validation")) checks.key = key_strategy_of(settings);
    if (is_true("confluent.value.schema.validation")) checks.value = value_strategy_of(settings);
    checks.checks_contents = is_true("moldau.schema.content.validation");
    std::string_view context = text("confluent.schema.validation.context.name");
    if (context.starts_with('.')) context.remove_prefix(1);
    if (!context.empty() && context != "default") checks.context = "." + std::string(context);
    return checks;
}

}  // namespace moldau::metadata
