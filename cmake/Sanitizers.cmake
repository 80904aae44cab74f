# MOLDAU_SANITIZE: empty, "address" (with undefined behaviour) or "thread".
set(MOLDAU_SANITIZE "" CACHE STRING "address, thread or empty")

if(MOLDAU_SANITIZE STREQUAL "address")
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all ${MOLDAU_INLINE_LESS})
  add_link_options(-fsanitize=address,undefined)
  # These checks double the compile time. Modules that handle raw bytes keep them.
  # With Clang all modules keep them, because it rejects a header that was precompiled with other checks.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    set(costly vptr,null,alignment,object-size,pointer-overflow)
    set(MOLDAU_ALL_CHECKS -fsanitize=${costly})
    add_compile_options(-fno-sanitize=${costly})
  endif()
  # Recycled coroutine frames would hide uses after free.
  add_compile_definitions(BOOST_ASIO_DISABLE_AWAITABLE_FRAME_RECYCLING)
elseif(MOLDAU_SANITIZE STREQUAL "thread")
  # GCC warns that the sanitizer ignores fences, and Asio has some.
  add_compile_options(-fsanitize=thread $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
  add_link_options(-fsanitize=thread)
elseif(NOT MOLDAU_SANITIZE STREQUAL "")
  message(FATAL_ERROR "MOLDAU_SANITIZE is '${MOLDAU_SANITIZE}'; it must be 'address', 'thread' or empty")
endif()
