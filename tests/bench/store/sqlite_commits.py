"""Commits single inserts as durably as the store does, and prints their rate and median time: FILE SECONDS BODY."""

import json
import sqlite3
import statistics
import sys
import time

file, seconds, body = sys.argv[1:]
database = sqlite3.connect(file, isolation_level=None)
database.execute("PRAGMA journal_mode = WAL")
database.execute("PRAGMA synchronous = FULL")
database.execute("CREATE TABLE IF NOT EXISTS baseline (id INTEGER PRIMARY KEY, room TEXT, body TEXT)")
times = []
end = time.perf_counter() + int(seconds)
while (began := time.perf_counter()) < end:
    database.execute("INSERT INTO baseline (room, body) VALUES ('chat:1', ?)", (body,))
    times.append(time.perf_counter() - began)
print(json.dumps({"rate": len(times) / sum(times), "median_us": 1e6 * statistics.median(times)}))
