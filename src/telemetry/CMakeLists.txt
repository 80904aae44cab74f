set(generated "${CMAKE_CURRENT_BINARY_DIR}/generated")
file(MAKE_DIRECTORY "${generated}")
add_custom_command(
  OUTPUT "${generated}/pushed_metrics.pb.cc" "${generated}/pushed_metrics.pb.h"
  COMMAND "${PROTOC}" "--cpp_out=${generated}" "-I${CMAKE_CURRENT_SOURCE_DIR}/otlp" pushed_metrics.proto
  DEPENDS otlp/pushed_metrics.proto VERBATIM)
# A target of its own, so that the header can be generated without building the libraries of the module.
add_custom_target(moldau_otlp DEPENDS "${generated}/pushed_metrics.pb.h")

moldau_module(telemetry
  SOURCES core/instances.cpp core/series.cpp core/subscriptions.cpp otlp/points.cpp "${generated}/pushed_metrics.pb.cc"
  USES moldau::metadata moldau::metrics
  COLD .)
add_dependencies(moldau_telemetry moldau_otlp)
target_include_directories(moldau_telemetry SYSTEM PRIVATE "${generated}")
target_link_libraries(moldau_telemetry PRIVATE moldau_protobuf moldau_re2)
