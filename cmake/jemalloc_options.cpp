// jemalloc reads this when the program starts; MALLOC_CONF overrides it. Without its thread, it
// returns free memory only while the program allocates, so a quiet node would keep its peak.
extern "C" {
const char* malloc_conf = "background_thread:true,max_background_threads:1";
}
