# `cmake --install` and the Debian package (`./dev package`).
include(GNUInstallDirs)

install(TARGETS moldau RUNTIME DESTINATION bin)
install(FILES LICENSE README.md DESTINATION share/doc/moldau)
install(DIRECTORY docs DESTINATION share/doc/moldau)

# The service and its configuration name absolute paths, which are known once the prefix is: CPack installs below /usr.
install(CODE "set(packaging \"${CMAKE_SOURCE_DIR}/packaging\")")
install(CODE [[
  get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}" ABSOLUTE)
  set(etc "${prefix}/etc")
  if(prefix STREQUAL "/usr")
    set(etc "/etc")
  endif()
  set(MOLDAU_BINARY "${prefix}/bin/moldau")
  set(MOLDAU_CONFIG "${etc}/moldau/server.properties")
  set(staged "$ENV{DESTDIR}")
  configure_file("${packaging}/moldau.service.in" "${staged}${prefix}/lib/systemd/system/moldau.service" @ONLY)
  # What an administrator has changed stays.
  if(NOT EXISTS "${staged}${MOLDAU_CONFIG}")
    file(INSTALL DESTINATION "${etc}/moldau" TYPE FILE FILES "${packaging}/server.properties")
  endif()
]])

# The manual page and the shells' completions come from the program's own list of its commands.
install(CODE "set(moldau \"$<TARGET_FILE:moldau>\")")
install(CODE [[
  get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}" ABSOLUTE)
  set(zsh "share/zsh/site-functions")
  if(prefix STREQUAL "/usr")
    set(zsh "share/zsh/vendor-completions")
  endif()
  foreach(page "man:share/man/man1/moldau.1" "bash:share/bash-completion/completions/moldau" "zsh:${zsh}/_moldau"
               "fish:share/fish/vendor_completions.d/moldau.fish")
    string(REGEX MATCH "^([a-z]+):(.+)$" ignored "${page}")
    set(file "$ENV{DESTDIR}${prefix}/${CMAKE_MATCH_2}")
    execute_process(COMMAND "${moldau}" completion "${CMAKE_MATCH_1}" OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
    file(WRITE "${file}" "${text}")
  endforeach()
]])

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME moldau)
set(CPACK_PACKAGE_CONTACT "Moldau maintainers <maintainers@moldau.invalid>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Kafka-compatible event-streaming broker")
set(CPACK_PACKAGE_DESCRIPTION
  "A single binary that replaces an Apache Kafka broker: clients, tools and\n data directories of Apache Kafka work with it.")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
# The binary is stripped. The package moldau-dbgsym has the symbols for backtraces.
set(CPACK_DEBIAN_DEBUGINFO_PACKAGE ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "init-system-helpers, passwd")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "ca-certificates, libcurl4, libgssapi-krb5-2")  # for OAUTHBEARER, GSSAPI, `moldau schema` and S3
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
  "${CMAKE_SOURCE_DIR}/packaging/debian/postinst" "${CMAKE_SOURCE_DIR}/packaging/debian/prerm"
  "${CMAKE_SOURCE_DIR}/packaging/debian/postrm" "${CMAKE_SOURCE_DIR}/packaging/debian/conffiles")
include(CPack)
