moldau_module(background SOURCES duty.cpp USES moldau::client moldau::node COLD . PRECOMPILED node)
