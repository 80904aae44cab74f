#pragma once
// The parsed arguments of the commands apply and export.

#include <memory>
#include <string>
#include <vector>

namespace moldau::declared {
struct Declaration;
}  // namespace moldau::declared

namespace moldau::cli {

struct Apply {
    std::vector<std::string> paths;  ///< files and directories; "-" is standard input
    bool executes = false;
    bool prunes = false;
    bool accepts_loss = false;
    std::string strimzi_cluster{};
    std::string password_file{};                               ///< for the Secrets of new KafkaUsers
    std::shared_ptr<const declared::Declaration> declaration;  ///< read before the command connects
};

struct Export {};

}  // namespace moldau::cli
