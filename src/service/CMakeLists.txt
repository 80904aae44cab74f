# Interfaces only.
add_library(moldau_service INTERFACE)
add_library(moldau::service ALIAS moldau_service)
target_link_libraries(moldau_service INTERFACE moldau::http)
