moldau_module(controller
  USES moldau::metadata moldau::security
  COLD .)
target_link_libraries(moldau_controller PRIVATE moldau::telemetry)
