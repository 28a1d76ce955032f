# A build with fault injection compiles a patched copy of each source that sim/plants changes, instead of the source itself.
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
set(generate ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/scripts/plants/generate.py)
file(GLOB catalogue CONFIGURE_DEPENDS sim/plants/*.toml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${catalogue})
execute_process(COMMAND ${generate} OUTPUT_VARIABLE RQ_PLANTED_SOURCES COMMAND_ERROR_IS_FATAL ANY)

# The script leaves an unchanged copy alone, so an edit recompiles no more than it would without the copies.
list(TRANSFORM RQ_PLANTED_SOURCES PREPEND planted/ OUTPUT_VARIABLE copies)
add_custom_command(OUTPUT planted/stamp BYPRODUCTS ${copies} planted/catalogue.cc
                   COMMAND ${generate} ${CMAKE_BINARY_DIR} COMMAND ${CMAKE_COMMAND} -E touch planted/stamp
                   DEPENDS ${RQ_PLANTED_SOURCES} ${catalogue} scripts/plants/generate.py scripts/plants/catalogue.py
                   COMMENT "Planting the bugs of sim/plants" VERBATIM)
add_custom_target(rq_planting DEPENDS ${CMAKE_BINARY_DIR}/planted/stamp)

file(GLOB_RECURSE oracles CONFIGURE_DEPENDS ledger/*.h sim/*.h sim/*.cc)
add_custom_command(OUTPUT rules.cc COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/scripts/plants/rules.py rules.cc
                   DEPENDS ${oracles} scripts/plants/rules.py COMMENT "Reading the rules of the simulations" VERBATIM)

add_library(rq_plants OBJECT ${CMAKE_BINARY_DIR}/planted/catalogue.cc ${CMAKE_BINARY_DIR}/rules.cc)
add_dependencies(rq_plants rq_planting)
set(RQ_WITH_plants plants)

# rq_plant(TARGET): TARGET compiles the copies of its sources. scripts/mutate names the sources that it changes in RQ_UNPLANTED.
function(rq_plant target)
  get_target_property(sources ${target} SOURCES)
  set(chosen)
  foreach(source ${sources})
    file(RELATIVE_PATH name ${CMAKE_SOURCE_DIR} ${source})
    if(name IN_LIST RQ_PLANTED_SOURCES AND NOT name IN_LIST RQ_UNPLANTED)
      set(source ${CMAKE_BINARY_DIR}/planted/${name})
      add_dependencies(${target} rq_planting)
    endif()
    list(APPEND chosen ${source})
  endforeach()
  set_property(TARGET ${target} PROPERTY SOURCES ${chosen})
endfunction()
