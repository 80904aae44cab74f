moldau_module(background SOURCES duty.cpp scheduler.cpp USES moldau::client moldau::node COLD . PRECOMPILED node)
