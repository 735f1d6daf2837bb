# Backend mode with real clients. The packages come from `npm ci --prefix tests/clients`.
set(program GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)

# backend_suites(NAMES name... OPTIONS options of gossamer_suite...)
function(backend_suites)
  cmake_parse_arguments(arg "" "" "NAMES;OPTIONS" ${ARGN})
  foreach(name IN LISTS arg_NAMES)
    gossamer_suite(clients_backend_${name} COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT ${program} ${arg_OPTIONS})
    gossamer_threads(clients_backend_${name})
  endforeach()
endfunction()

backend_suites(NAMES admission api history hooks issuers module notices pending_hooks presence recovery trace whispers
  OPTIONS LABEL conformance TIER default COST 10)
backend_suites(NAMES admission_cases bursts client_limits logs module_pages tokens OPTIONS LABEL conformance TIER extended COST 10)
backend_suites(NAMES access clocks deploys drain fairness full_node python_guide revocation room_revocation scale
  OPTIONS TIER extended PROCESSORS 2 COST 50)
set_tests_properties(clients_backend_presence PROPERTIES PROCESSORS 2)
gossamer_long(backend_revocation PART clients COMMAND ${node_test} revocation.test.mjs ENVIRONMENT ${program} ALL_ROLLS=1)
gossamer_long(backend_outage PART clients COMMAND ${node_test} hooks.test.mjs ENVIRONMENT ${program} OUTAGE_SECONDS=60)
