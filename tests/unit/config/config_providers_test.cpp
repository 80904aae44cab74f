#include <gtest/gtest.h>

#include <moldau/config/config_providers.h>

namespace moldau::metadata {
namespace {

/// Kafka's three providers over one variable and two files.
class ConfigProviders : public testing::Test {
 protected:
    Result<std::string> resolve(const std::string& value) {
        Properties properties = settings;
        properties["key"] = value;
        auto resolved = resolve_variables(properties, sources);
        if (!resolved) return std::unexpected(resolved.error());
        warnings = *resolved;
        return properties["key"];
    }
    std::string refusal_of(const std::string& value) {
        const auto resolved = resolve(value);
        return resolved ? "accepted: " + *resolved : resolved.error().message;
    }

    static constexpr const char* package = "org.apache.kafka.common.config.provider.";
    Properties settings{{"config.providers", "env, file,directory,vault"},
                        {"config.providers.env.class", std::string(package) + "EnvVarConfigProvider"},
                        {"config.providers.file.class", std::string(package) + "FileConfigProvider "},
                        {"config.providers.directory.class", std::string(package) + "DirectoryConfigProvider"},
                        {"config.providers.vault.class", "com.example.Vault"}};
    ProviderSources sources{
        [](const std::string& name) { return name == "DATA" ? std::optional<std::string>("/data") : std::nullopt; },
        [](const std::string& path) -> Result<std::string> {
            if (path == "/run/a.properties") return "\xEF\xBB\xBFuser=\xC3\xA9\r\nnested=${env:DATA}\r\n";
            if (path == "/run/secrets/password") return "s3cret\n";
            return fail(Errc::not_found, path + ": No such file or directory");
        }};
    std::vector<std::string> warnings;
};

TEST_F(ConfigProviders, ReplaceEachVariableOnce) {
    EXPECT_EQ(*resolve("${env:DATA}/x"), "/data/x");
    EXPECT_EQ(*resolve("<${file:/run/a.properties:user}|${env:DATA}>"), "<é|/data>");
    EXPECT_EQ(*resolve("${directory:/run/secrets:password}"), "s3cret\n");
    EXPECT_EQ(*resolve("${file:/run/a.properties:nested}"), "${env:DATA}");
    EXPECT_EQ(*resolve("a ${x} $ { } ${"), "a ${x} $ { } ${");
    EXPECT_TRUE(warnings.empty());
}

TEST_F(ConfigProviders, AVariableOfAnUnnamedProviderStaysWithAWarning) {
    EXPECT_EQ(*resolve("${other:DATA}"), "${other:DATA}");
    EXPECT_EQ(warnings, std::vector<std::string>{
                            "key: ${other:DATA} is not replaced: config.providers names no provider 'other'"});
}

TEST_F(ConfigProviders, VariableOfAnUnnamedProviderIsNoPassword) {
    settings["moldau.metrics.password"] = "${other:DATA}";
    EXPECT_EQ(refusal_of("x"),
              "moldau.metrics.password: this secret has a variable whose provider config.providers does not name");
}

TEST_F(ConfigProviders, WhatCannotBeProvidedIsNamed) {
    EXPECT_EQ(refusal_of("${env:NONE}"), "key: ${env:NONE}: the environment has no variable NONE");
    EXPECT_TRUE(refusal_of("${env:path:DATA}").contains("has no path; write ${env:DATA}"));
    EXPECT_TRUE(refusal_of("${file:/run/a.properties:none}").contains("the file has no key none"));
    EXPECT_TRUE(refusal_of("${file:/run/none:x}").contains("/run/none: No such file"));
    EXPECT_TRUE(refusal_of("${file:x}").contains("the path is missing"));
    EXPECT_TRUE(refusal_of("${directory:/run/secrets:../a.properties}").contains("not the name of a file"));
    EXPECT_TRUE(refusal_of("${vault:x:y}").contains("config.providers.vault.class=com.example.Vault is a Java class"));
    settings.erase("config.providers.env.class");
    EXPECT_TRUE(refusal_of("${env:DATA}").contains("config.providers.env.class is not set"));
}

TEST_F(ConfigProviders, ParametersLimitWhatIsRead) {
    settings["config.providers.file.param.allowed.paths"] = "/etc,/run/";
    EXPECT_EQ(*resolve("${file:/run/a.properties:user}"), "é");
    settings["config.providers.file.param.allowed.paths"] = "/etc,/ru";
    EXPECT_TRUE(refusal_of("${file:/run/a.properties:user}").contains("allowed.paths=/etc,/ru does not allow it"));
    EXPECT_TRUE(refusal_of("${file:/etc/../run/a.properties:user}").contains("does not allow it"));
    settings["config.providers.env.param.allowlist.pattern"] = "DAT.|X";
    EXPECT_EQ(*resolve("${env:DATA}"), "/data");
    settings["config.providers.env.param.allowlist.pattern"] = "DAT";
    EXPECT_TRUE(refusal_of("${env:DATA}").contains("allowlist.pattern=DAT does not allow it"));
    settings["config.providers.env.param.allowlist.pattern"] = "(?i)data";
    EXPECT_TRUE(refusal_of("${env:DATA}").contains("is not understood"));
}

}  // namespace
}  // namespace moldau::metadata
