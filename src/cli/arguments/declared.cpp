// The commands apply and export.

#include "arguments/definitions.h"

namespace moldau::cli {

void define_declared(CLI::App& root, Plan& plan) {
    auto asked = std::make_shared<Apply>();
    CLI::App& apply =
        *root.add_subcommand("apply", "Bring topics, settings, users, ACLs, quotas and schemas to a declared state");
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
                   "Also delete undeclared objects and settings, in the sections that the files have. Deleted topics "
                   "lose their records, and so may those whose retention.ms or cleanup.policy is reset");
    apply
        .add_option("--strimzi-cluster", asked->strimzi_cluster,
                    "Skip resources whose label strimzi.io/cluster names another")
        ->transform(without_carriage_return)
        ->type_name("NAME");
    apply
        .add_option("--new-passwords", asked->password_file,
                    "Generate the Secret of each new KafkaUser that lacks one, and add it to this file")
        ->transform(without_carriage_return)
        ->type_name("FILE");
    add_connect_options(apply, plan);
    add_registry_option(apply, plan);
    apply.footer(
        "A mistake in a file changes nothing, and gives the exit code 2.\n\nExamples:\n"
        "  moldau apply -f cluster.yaml\n  moldau apply -f cluster.yaml --prune --execute\n"
        "  kubectl get kafkatopics,kafkausers,secrets -o yaml | moldau apply -f -");
    apply.callback([asked, &plan] { plan.command = *asked; });

    CLI::App& command =
        *root.add_subcommand("export", "Print topics, settings, ACLs, quotas and schemas for 'moldau apply'");
    add_connect_options(command, plan, false);
    add_registry_option(command, plan);
    command.footer("Examples:\n  moldau export > cluster.yaml");
    command.callback([&plan] { plan.command = Export(); });
}

}  // namespace moldau::cli
