moldau_module(lake
  USES moldau::iceberg moldau::objects
  COLD "^(directory|rest)/|^writer/(progress|table|upkeep)"
  ASIO)
