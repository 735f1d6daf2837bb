gossamer_fuzz(quorum_fuzz quorum_fuzz.cpp LIBS gossamer_quorum)
