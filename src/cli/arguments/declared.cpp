// The commands apply and export.

#include "arguments/definitions.h"

namespace moldau::cli {

void define_declared(CLI::App& root, Plan& plan) {
    auto asked = std::make_shared<Apply>();
    CLI::App& apply = *root.add_subcommand(
        "apply", "Create and update topics, settings, users, ACLs, quotas and schemas from YAML files");
    apply
        .add_option(
            "-f,--file", asked->paths,
            "YAML in the format of 'moldau export', or Strimzi's KafkaTopic and KafkaUser; a directory; '-' for "
            "standard input; may be repeated")
        ->required()
        ->transform(without_carriage_return)
        ->type_name("FILE");
    apply.add_flag("--execute", asked->executes, "Make the changes; otherwise they are only shown");
    apply.add_flag("--prune", asked->prunes,
                   "Also delete objects and settings that the files do not declare, but only in sections that the "
                   "files contain. Deleted topics lose their records");
    apply.add_flag("--accept-loss", asked->accepts_loss,
                   "Let --prune reset settings such as retention.ms although the default keeps fewer records");
    apply
        .add_option("--strimzi-cluster", asked->strimzi_cluster,
                    "Skip resources whose label strimzi.io/cluster names another cluster")
        ->transform(without_carriage_return)
        ->type_name("NAME");
    apply
        .add_option("--new-passwords", asked->password_file,
                    "Generate the Secret of each new KafkaUser that lacks one, and add it to this file")
        ->transform(without_carriage_return)
        ->type_name("FILE");
    add_connect_options(apply, plan);
    add_registry_option(apply, plan);
    finish_command(apply, plan, asked,
                   "If a file has a mistake, nothing is changed and the exit code is 2.\n\nExamples:\n"
                   "  moldau apply -f cluster.yaml\n  moldau apply -f cluster.yaml --prune --execute\n"
                   "  kubectl get kafkatopics,kafkausers,secrets -o yaml | moldau apply -f -");

    CLI::App& command =
        *root.add_subcommand("export", "Print topics, settings, ACLs, quotas and schemas for 'moldau apply'");
    add_connect_options(command, plan, false);
    add_registry_option(command, plan);
    finish_command(command, plan, std::make_shared<Export>(), "Examples:\n  moldau export > cluster.yaml");
}

}  // namespace moldau::cli
