moldau_module(cli
  USES moldau::client moldau::declared moldau::protocol_json moldau::metadata moldau::raft moldau::storage moldau::posix moldau_commit
    moldau::tls moldau::objects moldau::tiering moldau::backup CLI11::CLI11 moldau_re2
  COLD "^(arguments|cluster|completion|container|declared|groups|kafka_tools|migration|mirrors|moves|remote|sandbox|schemas|security|storage|topics|transactions)/|^(advice|run)"
  APART arguments sandbox
  PRECOMPILED client)
