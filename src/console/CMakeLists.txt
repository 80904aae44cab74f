file(GLOB_RECURSE web_paths CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}/web" web/*.html web/*.css web/*.js web/*.svg)
list(TRANSFORM web_paths PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/web/" OUTPUT_VARIABLE web_files)
list(APPEND web_paths chart.min.js)
list(APPEND web_files "${CHART_JS}")
list(JOIN web_paths "," paths)
list(JOIN web_files "," files)
set(asset_table "${CMAKE_CURRENT_BINARY_DIR}/asset_table.cpp")
add_custom_command(OUTPUT "${asset_table}"
  COMMAND "${CMAKE_COMMAND}" "-DOUTPUT=${asset_table}" "-DPATHS=${paths}" "-DFILES=${files}" -P "${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake"
  DEPENDS embed.cmake ${web_files}
  VERBATIM)

moldau_module(console
  SOURCES
    "${asset_table}"
    api/balancer.cpp
    api/clients.cpp
    api/cluster.cpp
    api/configs.cpp
    api/group_survey.cpp
    api/groups.cpp
    api/log_figures.cpp
    api/mirrors.cpp
    api/moves.cpp
    api/produce.cpp
    api/reading.cpp
    api/registry.cpp
    api/routes.cpp
    api/rules.cpp
    api/security.cpp
    api/single_record.cpp
    api/throughput.cpp
    api/topic_health.cpp
    api/topics.cpp
    assets.cpp
    call.cpp
    console.cpp
    history/history.cpp
    history/recorder.cpp
    input.cpp
    login.cpp
    logins.cpp
    records/feed.cpp
    records/field.cpp
    records/scan.cpp
    records/schemas.cpp
    records/search.cpp
    records/tail.cpp
    records/viewer.cpp
    responses.cpp
    single_sign_on.cpp
  USES moldau::client moldau::http moldau::schema moldau_re2
  COLD "^(api/|history/|[a-z_]+\\.cpp)"
  PRECOMPILED client)
