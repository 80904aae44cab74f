moldau_module(tables
  SOURCES converter.cpp decoder.cpp holds.cpp round.cpp same_row.cpp tables.cpp take_over.cpp
  USES moldau::background moldau::client moldau::lake moldau::node moldau::registry
  COLD "^(holds|round|tables|take_over)"
  PRECOMPILED node)
