#pragma once
// Turns users into the SASL settings of a container's listeners: those of Bitnami's variables, and the one by which a
// single node reaches its own controller. Pure. Messages never quote a password.

#include <string>
#include <vector>

#include <moldau/base/result.h>

#include "container/settings.h"

namespace moldau::cli::container {

/// A user without a password was not given. Bitnami's default password is public, so it is never assumed.
struct BitnamiUsers {
    std::vector<Login> clients;
    Login broker;
    Login controller;
};

/// Removes Bitnami's variables for users from `input`, and reads the files that their `_FILE` forms name.
Result<BitnamiUsers> take_bitnami_users(ContainerInput& input);

/// Gives each SASL listener its users, unless a setting or a JAAS file already does.
/// Requires: the listeners in `settings` are complete.
Result<> add_bitnami_users(const BitnamiUsers& users, const ContainerInput& input, ContainerSettings& settings);

/// Makes `login` the only user of the controller's listener, and a super user if there are ACLs.
void require_controller_login(const std::string& listener, const Login& login, Properties& properties);

}  // namespace moldau::cli::container
