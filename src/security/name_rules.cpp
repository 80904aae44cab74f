#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include <moldau/base/number.h>
#include <moldau/security/name_rules.h>

#include "letter_case.h"

namespace moldau::security {

struct NameRule {
    bool is_default = false;
    std::size_t components = 0;    ///< Kerberos: of the principals that the rule is for
    std::string format;            ///< Kerberos: builds the text that is matched
    std::unique_ptr<RE2> match;    ///< null: any text
    std::unique_ptr<RE2> replace;  ///< null: the text stays
    std::string rewrite;           ///< in RE2's syntax
    bool replaces_all = true;
    std::string letter_case;  ///< "L", "U" or empty
};

namespace {

Result<std::unique_ptr<RE2>> compile_pattern(const std::string& pattern) {
    auto compiled = std::make_unique<RE2>(pattern, RE2::Quiet);
    if (compiled->ok()) return compiled;
    return fail(Errc::invalid, fmt::format("the pattern '{}' is not supported: {}; lookaround and back references "
                                           "cannot be used",
                                           pattern, compiled->error()));
}

/// Converts Java's $1 to RE2's \1. As in Kafka, a group that the pattern lacks stays text.
std::string to_rewrite(std::string_view replacement, int groups) {
    std::string rewrite;
    for (std::size_t i = 0; i < replacement.size(); ++i) {
        const char next = i + 1 < replacement.size() ? replacement[i + 1] : '\0';
        if (replacement[i] == '$' && next >= '0' && next <= '9' && next - '0' <= groups) {
            rewrite += {'\\', replacement[++i]};
            continue;
        }
        if (replacement[i] == '\\' && next != '\0') ++i;
        if (replacement[i] == '\\') rewrite += '\\';
        rewrite += replacement[i];
    }
    return rewrite;
}

Result<> set_replacement(NameRule& rule, const std::string& pattern, std::string_view replacement) {
    MOLDAU_TRY(compiled, compile_pattern(pattern));
    rule.rewrite = to_rewrite(replacement, compiled->NumberOfCapturingGroups());
    rule.replace = std::move(compiled);
    return {};
}

std::optional<std::string> apply_rule(const NameRule& rule, std::string name) {
    if (rule.match && !RE2::FullMatch(name, *rule.match)) return std::nullopt;
    if (rule.replace && rule.replaces_all) RE2::GlobalReplace(&name, *rule.replace, rule.rewrite);
    if (rule.replace && !rule.replaces_all) RE2::Replace(&name, *rule.replace, rule.rewrite);
    if (rule.letter_case.empty()) return name;
    return with_letter_case(name, rule.letter_case == "L" ? LetterCase::lower : LetterCase::upper);
}

/// Replaces $0 by the realm, and $1 and $2 by the components.
std::string expand_format(std::string_view format, const std::vector<std::string>& parts) {
    std::string text;
    for (std::size_t i = 0; i < format.size(); ++i) {
        const auto index = format[i] == '$' ? parse_number<std::size_t>(format.substr(i + 1, 1)) : std::nullopt;
        if (index && *index < parts.size()) {
            text += parts[*index];
            ++i;
        } else {
            text += format[i];
        }
    }
    return text;
}

}  // namespace

Result<NameRules> parse_certificate_rules(std::string_view text) {
    static const RE2 syntax(R"(\s*(?:(DEFAULT)|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?)/?)\s*(?:,\s*|$))");
    NameRules rules;
    for (re2::StringPiece rest(text.data(), text.size()); !rest.empty();) {
        auto rule = std::make_shared<NameRule>();
        std::string keyword;
        std::string pattern;
        std::string replacement;
        if (!RE2::Consume(&rest, syntax, &keyword, &pattern, &replacement, &rule->letter_case))
            return fail(Errc::invalid, fmt::format("'{}' is neither DEFAULT nor RULE:pattern/replacement/[L|U]",
                                                   std::string(rest.data(), rest.size())));
        rule->is_default = !keyword.empty();
        if (!rule->is_default) {
            MOLDAU_CHECK(set_replacement(*rule, pattern, replacement));
            rule->match = *compile_pattern(pattern);
        }
        rules.push_back(std::move(rule));
    }
    return rules;
}

Result<std::string> map_certificate_name(const NameRules& rules, const std::string& subject) {
    for (const auto& rule : rules)
        if (auto name = apply_rule(*rule, subject)) return std::move(*name);
    return fail(Errc::invalid,
                fmt::format("no rule of ssl.principal.mapping.rules matches the certificate of '{}'; add "
                            "one, or DEFAULT",
                            subject));
}

Result<NameRules> parse_kerberos_rules(const std::vector<std::string>& rules) {
    static const RE2 syntax(R"(RULE:\[(\d+):([^\]]*)\](?:\(([^)]*)\))?(?:(s)/([^/]*)/([^/]*)/(g)?)?/?([LU]?))");
    NameRules parsed;
    for (const std::string& text : rules) {
        const auto rule = std::make_shared<NameRule>();
        parsed.push_back(rule);
        rule->is_default = text == "DEFAULT";
        if (rule->is_default) continue;
        std::string match;
        std::string substitutes;
        std::string pattern;
        std::string replacement;
        std::string global;
        if (!RE2::FullMatch(text, syntax, &rule->components, &rule->format, &match, &substitutes, &pattern,
                            &replacement, &global, &rule->letter_case))
            return fail(Errc::invalid,
                        fmt::format("'{}' is neither DEFAULT nor RULE:[n:format](pattern)s/from/to/[g][/L|/U]", text));
        if (!match.empty()) {
            MOLDAU_TRY(compiled, compile_pattern(match));
            rule->match = std::move(compiled);
        }
        if (!substitutes.empty()) MOLDAU_CHECK(set_replacement(*rule, pattern, replacement));
        rule->replaces_all = !global.empty();
    }
    return parsed;
}

Result<std::string> map_kerberos_name(const NameRules& rules, std::string_view principal,
                                      std::string_view default_realm) {
    static const RE2 syntax("([^/@]+)(?:/([^/@]+))?@([^/@]+)");
    std::vector<std::string> parts(3);
    const bool is_well_formed = RE2::FullMatch(std::string(principal), syntax, &parts[1], &parts[2], &parts[0]);
    if (parts[2].empty()) parts.pop_back();
    for (const auto& rule : is_well_formed ? rules : NameRules()) {
        std::optional<std::string> name;
        if (rule->is_default && parts[0] == default_realm) name = parts[1];
        if (!rule->is_default && rule->components + 1 == parts.size())
            name = apply_rule(*rule, expand_format(rule->format, parts));
        if (!name) continue;
        if (name->find_first_of("/@") == std::string::npos) return std::move(*name);
        break;
    }
    return fail(Errc::invalid,
                fmt::format("sasl.kerberos.principal.to.local.rules give {} no name without '/' and '@'; "
                            "DEFAULT covers only the realm {}",
                            principal, default_realm));
}

}  // namespace moldau::security
