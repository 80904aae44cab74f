#include "arguments/definitions.h"
#include "completion/man_page.h"
#include "completion/scripts.h"

namespace moldau::cli {

namespace {

OptionModel model_of(const CLI::Option& option) {
    OptionModel model;
    if (option.get_positional()) model.place = option.get_name(true);
    for (const std::string& name : option.get_snames()) model.names.push_back("-" + name);
    for (const std::string& name : option.get_lnames()) model.names.push_back("--" + name);
    if (option.get_items_expected_max() > 0) {
        // "TEXT:{table,json}" where it takes one of a few words.
        const std::string type = option.get_type_name();
        const std::size_t words = type.find(":{");
        model.value = type.substr(0, words);
        if (words != std::string::npos)
            model.choices = CLI::detail::split(type.substr(words + 2, type.size() - words - 3), ',');
    }
    model.help = option.get_description();
    model.is_required = option.get_required();
    return model;
}

/// Groups of options are subcommands without a name.
void add_options(const CLI::App& command, std::vector<OptionModel>& options) {
    for (const CLI::Option* option : command.get_options())
        if (!option->get_group().empty()) options.push_back(model_of(*option));
    for (const CLI::App* group : command.get_subcommands([](const CLI::App* each) { return each->get_name().empty(); }))
        add_options(*group, options);
}

CommandModel model_of(const CLI::App& command) {
    CommandModel model;
    model.name = command.get_name();
    model.help = command.get_description();
    model.footer = command.get_footer();
    model.needs_command = command.get_require_subcommand_min() > 0;
    add_options(command, model.options);
    for (const CLI::App* each : command.get_subcommands([](const CLI::App* sub) { return !sub->get_name().empty(); }))
        model.commands.push_back(model_of(*each));
    return model;
}

}  // namespace

void define_completion(CLI::App& root, std::string& generated) {
    CLI::App& completion =
        add_command_group(root, "completion", "Print a completion script for a shell, or the manual page");
    const auto add = [&](const char* name, const char* help, const char* examples, auto generate) {
        CLI::App& command = *completion.add_subcommand(name, help);
        command.footer(examples);
        command.callback([&root, &generated, generate] { generated = generate(model_of(root)); });
    };
    add("bash", "Print the completion script for bash",
        "Examples:\n  source <(moldau completion bash)\n"
        "  moldau completion bash > /tmp/moldau  # install it in /usr/share/bash-completion/completions",
        bash_completion);
    add("zsh", "Print the completion script for zsh",
        "Examples:\n  moldau completion zsh > /tmp/_moldau  # install it in a directory of $fpath", zsh_completion);
    add("fish", "Print the completion script for fish",
        "Examples:\n  moldau completion fish > /tmp/moldau.fish  # install it in ~/.config/fish/completions",
        fish_completion);
    add("man", "Print the manual page",
        "Examples:\n  moldau completion man > /tmp/moldau.1  # 'man -l /tmp/moldau.1' shows it",
        [&root](const CommandModel& model) { return man_page(model, root.version()); });
}

}  // namespace moldau::cli
