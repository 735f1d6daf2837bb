"""Reads a JSON list of {"claims", "key", "header"}, and prints the token that PyJWT makes for each, one on each line."""

import functools
import json
import sys

import jwt
from cryptography.hazmat.primitives.serialization import load_pem_private_key


@functools.cache
def key_of(text):
    """Loading an RSA key includes a slow check, so each key is loaded once."""
    return load_pem_private_key(text.encode(), None) if text.startswith("-----") else text


for one in json.load(sys.stdin):
    print(jwt.encode(one["claims"], key_of(one["key"]), one["header"]["alg"], one["header"]))
