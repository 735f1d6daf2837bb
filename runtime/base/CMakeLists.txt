add_library(gossamer_base STATIC
  accounts.cpp base64.cpp bytes.cpp check.cpp cookie_field.cpp form.cpp ids.cpp ip_range.cpp json_string.cpp log.cpp
  plain_text.cpp random.cpp shared_frame.cpp siphash.cpp small_file.cpp timeouts.cpp units.cpp user_folders.cpp utf8.cpp
  ../sync/line_output.cpp ../sync/rate_table.cpp)
gossamer_library(gossamer_base)
target_link_libraries(gossamer_base PUBLIC Boost::headers fmt::fmt)
