# The store, with SQLite and with PostgreSQL. The packages come from `npm ci --prefix tests/clients`.
if(NOT TARGET documents)
  gossamer_skipped(store "a library of tests/cluster/documents is missing")
  return()
endif()
set(programs GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer> DOCUMENTS_BIN=$<TARGET_FILE:documents>)
gossamer_suite(store COMMAND node store.mjs --tier default {filter} ENVIRONMENT ${programs} PROCESSORS 2 COST 20)
gossamer_suite(store_extended COMMAND node store.mjs --tier extended {filter} ENVIRONMENT ${programs} PROCESSORS 2 COST 100
  TIER extended)
gossamer_suite(store_full_disk COMMAND node full_disk.mjs {filter} ENVIRONMENT ${programs} COST 10 TIER extended)
gossamer_long(store PART clients COMMAND node store.mjs --repeat 2 {filter} ENVIRONMENT ${programs})
gossamer_long(store_roll PART upgrades COMMAND node roll.mjs {filter} ENVIRONMENT ${programs})
gossamer_threads(store)
