gossamer_fuzz(http_request_fuzz request_fuzz.cpp LIBS gossamer_http)
gossamer_fuzz(http_cookie_fuzz cookie_fuzz.cpp LIBS gossamer_http)
gossamer_fuzz(http_cors_fuzz cors_fuzz.cpp LIBS gossamer_http)
gossamer_fuzz(http_proxy_fuzz proxy_fuzz.cpp LIBS gossamer_http)
