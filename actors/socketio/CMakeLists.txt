add_library(gossamer_socketio STATIC
  args.cpp args_ack_id.cpp connect_query.cpp decoder.cpp encode.cpp errc.cpp image.cpp
  iso_date.cpp json_codec.cpp json_reader.cpp json_scan.cpp json_scan_value.cpp json_text.cpp json_writer.cpp
  msgpack_decode.cpp msgpack_encode.cpp msgpack_parser.cpp packet.cpp parser.cpp placeholders.cpp read_back.cpp
  unknown_members.cpp)
gossamer_library(gossamer_socketio)
target_link_libraries(gossamer_socketio PUBLIC gossamer_base Boost::json)
# Not linked: headers alone, and no business of those who link this library, from an installation or from a build folder.
target_include_directories(gossamer_socketio SYSTEM PRIVATE $<TARGET_PROPERTY:gossamer_msgpack,INTERFACE_INCLUDE_DIRECTORIES>)
target_compile_definitions(gossamer_socketio PRIVATE $<TARGET_PROPERTY:gossamer_msgpack,INTERFACE_COMPILE_DEFINITIONS>)
