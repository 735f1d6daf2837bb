# Chromium uses the chat page of the server program, and runs every browser client against the conformance server. The package
# comes from `npm ci --prefix tests/browser`.
function(gossamer_browser_test name environment)
  gossamer_suite(browser_${name} COMMAND ${node_test} ${name}.test.mjs ENVIRONMENT ${environment}
    LABEL conformance PROCESSORS 2 COST 200 TIER extended ${ARGN})
endfunction()

gossamer_browser_test(chat GOSSAMER_BIN=$<TARGET_FILE:gossamer> TIER default)
gossamer_browser_test(chat_store GOSSAMER_BIN=$<TARGET_FILE:gossamer>)
gossamer_browser_test(chat_mishaps GOSSAMER_BIN=$<TARGET_FILE:gossamer>)
gossamer_browser_test(three_nodes GOSSAMER_BIN=$<TARGET_FILE:gossamer>)
gossamer_browser_test(backend GOSSAMER_BIN=$<TARGET_FILE:gossamer>)
gossamer_browser_test(admin_ui GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
gossamer_browser_test(frameworks GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
gossamer_browser_test(express GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
gossamer_browser_test(quiz "GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>;QUIZ_BIN=$<TARGET_FILE:quiz>")
gossamer_browser_test(clients SERVER_BIN=$<TARGET_FILE:conformance>)
gossamer_browser_test(bench SERVER_BIN=$<TARGET_FILE:conformance>)
gossamer_long(browser_of_nodes PART clients COMMAND ${node_test} clients.test.mjs ENVIRONMENT SERVER_BIN=$<TARGET_FILE:conformance> NODES=3)
gossamer_long(browser_chat_roll PART upgrades COMMAND ${node_test} chat_roll.test.mjs ENVIRONMENT GOSSAMER_BIN=$<TARGET_FILE:gossamer>)
gossamer_long(browser_four_in_a_row PART clients COMMAND ${node_test} four_in_a_row.test.mjs
  ENVIRONMENT GOSSAMER_PROGRAM=$<TARGET_FILE:gossamer>)
