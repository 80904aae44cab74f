moldau_module(tiering SOURCES catalogue.cpp manifest.cpp object_names.cpp USES moldau::protocol COLD . ALL_CHECKS)
