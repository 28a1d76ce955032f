# Compiles through ccache where it is installed. scripts/lib.sh has its settings.
find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
  # ccache goes by the compiler's file name, so it doesn't recognise a wrapper called c++. It would then tie the precompiled
  # headers to their files' times, and no other clone or build folder would find anything.
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_COMPILERTYPE=gcc)
  endif()
endif()
