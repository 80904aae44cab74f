#pragma once
// The library's namespace is moldau::client. Its oldest files began in the CLI and still declare their names in
// moldau::cli. Each namespace sees the other, so that users of the library write client:: for all of it.

namespace moldau::cli {}

namespace moldau::client {
using namespace cli;
}  // namespace moldau::client

namespace moldau::cli {
using namespace client;
}  // namespace moldau::cli
