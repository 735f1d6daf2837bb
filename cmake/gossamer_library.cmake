set(gossamer_public_folders
  runtime/base/include runtime/cluster/include runtime/presence/include actors/ports/include actors/socketio/include
  actors/include gateway/websocket/include gateway/http/include gateway/routing/include gateway/include)

# gossamer_library(NAME [SEPARATE]): what every library of the project has in common. Called once,
# after add_library. The library gets the name gossamer::<NAME without gossamer_>, and becomes part of
# gossamer::gossamer (not with SEPARATE).
function(gossamer_library name)
  cmake_parse_arguments(arg "SEPARATE" "" "" ${ARGN})
  # A library's public headers are in its folder `include`. Installed, all of them are in one.
  set(public ${gossamer_public_folders})
  list(TRANSFORM public PREPEND ${PROJECT_SOURCE_DIR}/)
  target_include_directories(${name} PUBLIC ${PROJECT_SOURCE_DIR} ${public})
  target_compile_features(${name} PUBLIC cxx_std_23)
  target_compile_options(${name} PRIVATE -Wall -Wextra -Wpedantic -Wshadow=local -Wnon-virtual-dtor)
  target_compile_definitions(${name} PRIVATE BOOST_ASIO_NO_DEPRECATED)

  string(REGEX REPLACE "^gossamer_" "" short ${name})
  add_library(gossamer::${short} ALIAS ${name})
  if(NOT arg_SEPARATE)
    set_property(GLOBAL APPEND PROPERTY gossamer_libraries ${name})
  endif()
endfunction()

# The absolute paths of a library's sources, also if gossamer_unit has taken them.
function(gossamer_sources_of variable library)
  get_property(sources TARGET ${library} PROPERTY GOSSAMER_SOURCES)
  if(NOT sources)
    get_property(sources TARGET ${library} PROPERTY SOURCES)
    get_property(folder TARGET ${library} PROPERTY SOURCE_DIR)
    list(TRANSFORM sources PREPEND ${folder}/)
  endif()
  set(${variable} ${sources} PARENT_SCOPE)
endfunction()

# The libraries of this project that these need, with themselves, and what they need of others.
function(gossamer_parts_of parts_variable others_variable)
  set(parts "")
  set(others "")
  set(left ${ARGN})
  while(left)
    list(POP_FRONT left next)
    if(next MATCHES "^gossamer_" AND TARGET ${next})
      if(NOT next IN_LIST parts)
        list(APPEND parts ${next})
        get_target_property(needed ${next} LINK_LIBRARIES)
        if(needed)
          list(APPEND left ${needed})
        endif()
      endif()
    elseif(NOT next IN_LIST others)
      list(APPEND others ${next})
    endif()
  endwhile()
  set(${parts_variable} ${parts} PARENT_SCOPE)
  set(${others_variable} ${others} PARENT_SCOPE)
endfunction()
