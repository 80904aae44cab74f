#include <algorithm>

#include <moldau/declared/declaration_reader.h>

#include "foreign_formats.h"
#include "state_reader.h"
#include "strimzi_reader.h"

namespace moldau::declared {

using namespace client;

DeclarationReader::DeclarationReader(std::string strimzi_cluster)
    : strimzi_(std::make_unique<StrimziReader>(declaration_, std::move(strimzi_cluster))) {}

DeclarationReader::~DeclarationReader() = default;

Outcome<> DeclarationReader::read(const std::string& name, std::string_view text, const DocumentSources& sources) {
    const Result<std::vector<YamlPtr>> documents = parse_yaml(name, text);
    if (!documents) return failed(FailureKind::invalid, documents.error().message);
    YamlReading reading{name};
    const std::string file_name = name.substr(name.rfind('/') + 1);
    for (const YamlPtr& node : *documents) {
        const YamlValue document(*node, reading);
        if (StrimziReader::is_resource(document)) {
            strimzi_->read(document);
        } else if (file_name == "kustomization.yaml" || file_name == "kustomization.yml") {
            declaration_.notes.push_back(at_place(document.place(), "the kind Kustomization is skipped"));
        } else {
            reject_foreign_format(document);
            read_state_document(document, sources, declaration_);
        }
        if (reading.mistake) return failed(FailureKind::invalid, *reading.mistake);
    }
    std::ranges::move(reading.notes, std::back_inserter(declaration_.notes));
    return {};
}

Outcome<Declaration> DeclarationReader::finish() {
    if (const Result<> finished = strimzi_->finish(); !finished)
        return failed(FailureKind::invalid, finished.error().message);
    return std::move(declaration_);
}

}  // namespace moldau::declared
