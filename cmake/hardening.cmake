# Hardens the programs that ship. tests/lint/hardening.py checks the result.
include(CheckCXXSourceCompiles)

# CMAKE_POSITION_INDEPENDENT_CODE would compile the object libraries with the slower -fPIC.
add_compile_options(-fPIE -fstack-protector-strong -fstack-clash-protection)
add_link_options(-pie LINKER:-z,relro,-z,now,-z,noexecstack)

# Takes the highest level of _FORTIFY_SOURCE that compiles without a warning, and none if the build does not optimise. Some
# toolchains define the macro themselves, and some versions of glibc warn about level 3.
block()
  set(CMAKE_TRY_COMPILE_CONFIGURATION ${CMAKE_BUILD_TYPE})
  foreach(level 3 2)
    set(fortify "-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=${level}")
    set(CMAKE_REQUIRED_FLAGS "-Werror ${fortify}")
    unset(RQ_FORTIFY_${level} CACHE)  # The build type may have changed.
    check_cxx_source_compiles("#include <string.h>\nint main() { return __OPTIMIZE__; }" RQ_FORTIFY_${level})
    if(RQ_FORTIFY_${level})
      add_compile_options("SHELL:${fortify}")
      break()
    endif()
  endforeach()
endblock()
