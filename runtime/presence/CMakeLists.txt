add_library(gossamer_presence STATIC diff_limiter.cpp presence_list.cpp tracker.cpp update_codec.cpp user_table.cpp)
gossamer_library(gossamer_presence)
target_link_libraries(gossamer_presence PUBLIC gossamer_cluster)
