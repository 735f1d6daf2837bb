set(game ${PROJECT_SOURCE_DIR}/examples/game_loop)
gossamer_test(game_loop_test game_test.cpp ${game}/arena.cpp ${game}/game.cpp LIBS gossamer_testing LABEL actor TIER extended)
