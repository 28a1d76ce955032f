# GCC 16's libstdc++ is newer than the system's, so the programs bring it along in lib/rustqueue: in the build directory, in an
# installation, and in every package and image. A compiler that came with the system needs no copy.
set(CMAKE_BUILD_RPATH "$ORIGIN/../lib/rustqueue")
separate_arguments(arguments UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1}")
execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${arguments} -print-file-name=libstdc++.so OUTPUT_VARIABLE runtime
                OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
file(REAL_PATH ${runtime} runtime)
if(NOT runtime MATCHES "^(/usr)?/lib(64)?/")
  set(copy ${CMAKE_BINARY_DIR}/lib/rustqueue/libstdc++.so.6)
  file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/lib/rustqueue)
  if(${runtime} IS_NEWER_THAN ${copy} OR NOT "${runtime}" STREQUAL "${RQ_COPIED_RUNTIME}")
    file(REMOVE ${copy})  # A program that is running may have it mapped.
    execute_process(COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${copy} ${runtime} COMMAND_ERROR_IS_FATAL ANY)
    set(RQ_COPIED_RUNTIME ${runtime} CACHE INTERNAL "")
  endif()
  install(FILES ${copy} DESTINATION lib/rustqueue)
endif()
