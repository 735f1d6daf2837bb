gossamer_fuzz(history_fuzz history_fuzz.cpp LIBS gossamer_history)
