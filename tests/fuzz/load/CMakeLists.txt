# The parsers alone: the library would bring the whole server into the fuzz build.
find_package(tomlplusplus REQUIRED)
set(sources client_session.cpp script.cpp script_values.cpp stamp.cpp url.cpp)
list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/gateway/program/bench/)
gossamer_fuzz(load_fuzz load_fuzz.cpp ${sources} LIBS gossamer_outbound gossamer_socketio tomlplusplus::tomlplusplus)
