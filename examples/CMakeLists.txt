foreach(example conformance chat minimal custom_actor matchmaker private_messaging trading game_loop emitter http_app quiz)
  add_subdirectory(${example})
endforeach()
