--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: gossamer; Type: SCHEMA; Schema: -; Owner: gossamer
--

CREATE SCHEMA gossamer;


ALTER SCHEMA gossamer OWNER TO gossamer;

--
-- Name: claim_0cf467f2(bytea[], bytea[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.claim_0cf467f2(bytea[], bytea[], bigint[]) RETURNS TABLE(r1 bigint)
    LANGUAGE plpgsql
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bytea; a2 bytea; a3 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2, a3 IN SELECT * FROM unnest($1, $2, $3) LOOP

          INSERT INTO gossamer.entities AS e (type, key, fence) VALUES (a1, a2, a3)
          ON CONFLICT (type, key) DO UPDATE SET fence = a3 WHERE e.fence < a3;
END LOOP; END $_$;


ALTER FUNCTION gossamer.claim_0cf467f2(bytea[], bytea[], bigint[]) OWNER TO gossamer;

--
-- Name: due_keys_bd3a9ec4(bytea[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.due_keys_bd3a9ec4(bytea[], bigint[]) RETURNS TABLE(r1 bytea)
    LANGUAGE plpgsql STABLE
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bytea; a2 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2 IN SELECT * FROM unnest($1, $2) LOOP
RETURN QUERY SELECT c1::bytea FROM (
          SELECT key FROM gossamer.entities WHERE type = a1 AND due_ms <= a2
          ORDER BY due_ms LIMIT 100000) AS step(c1);
END LOOP; END $_$;


ALTER FUNCTION gossamer.due_keys_bd3a9ec4(bytea[], bigint[]) OWNER TO gossamer;

--
-- Name: flush_31687814(bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.flush_31687814(bigint[]) RETURNS TABLE(r1 bigint)
    LANGUAGE plpgsql
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1 IN SELECT * FROM unnest($1) LOOP
UPDATE gossamer.meta SET version = version;
END LOOP; END $_$;


ALTER FUNCTION gossamer.flush_31687814(bigint[]) OWNER TO gossamer;

--
-- Name: identify_bb516191(bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.identify_bb516191(bigint[]) RETURNS TABLE(r1 bigint, r2 bigint, r3 bigint)
    LANGUAGE plpgsql STABLE
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1 IN SELECT * FROM unnest($1) LOOP
RETURN QUERY SELECT c1::bigint, c2::bigint, c3::bigint FROM (SELECT version, id, now_us FROM gossamer.meta) AS step(c1, c2, c3);
END LOOP; END $_$;


ALTER FUNCTION gossamer.identify_bb516191(bigint[]) OWNER TO gossamer;

--
-- Name: load_42f5e8d0(bytea[], bytea[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.load_42f5e8d0(bytea[], bytea[]) RETURNS TABLE(r1 bytea, r2 bytea, r3 bytea)
    LANGUAGE plpgsql STABLE
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bytea; a2 bytea;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2 IN SELECT * FROM unnest($1, $2) LOOP
RETURN QUERY SELECT c1::bytea, c2::bytea, c3::bytea FROM (SELECT state, attachments, timers FROM gossamer.entities WHERE type = a1 AND key = a2) AS step(c1, c2, c3);
END LOOP; END $_$;


ALTER FUNCTION gossamer.load_42f5e8d0(bytea[], bytea[]) OWNER TO gossamer;

--
-- Name: read_7688e593(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.read_7688e593(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[]) RETURNS TABLE(r1 bigint, r2 bigint, r3 bigint, r4 bigint, r5 bigint, r6 bigint, r7 bigint, r8 bigint, r9 bigint, r10 bytea, r11 bytea, r12 bigint, r13 bigint, r14 bigint)
    LANGUAGE plpgsql STABLE
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bigint; a2 bytea; a3 bytea; a4 bigint; a5 bigint; a6 bigint; a7 bigint; a8 bigint; a9 bigint; a10 bigint; a11 bigint; a12 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2, a3, a4, a5, a6, a7, a8, a9, a10, a11, a12 IN SELECT * FROM unnest($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12) LOOP
RETURN QUERY SELECT c1::bigint, c2::bigint, c3::bigint, c4::bigint, c5::bigint, c6::bigint, c7::bigint, c8::bigint, c9::bigint, c10::bytea, c11::bytea, c12::bigint, c13::bigint, c14::bigint FROM (
          SELECT a1, 0, time_us, seq, ordinal, forgotten_seq, now_us,
            CASE WHEN a7 > 0 THEN coalesce((SELECT e.seq FROM gossamer.entries AS e
              WHERE e.room = r.id ORDER BY e.seq LIMIT 1), seq + 1) END, 0, NULL, NULL, 0, 0, 0
          FROM gossamer.rooms AS r WHERE nsp = a2 AND name = a3) AS step(c1, c2, c3, c4, c5, c6, c7, c8, c9, c10, c11, c12, c13, c14);
IF a4 <> 0 THEN RETURN QUERY SELECT c1::bigint, c2::bigint, c3::bigint, c4::bigint, c5::bigint, c6::bigint, c7::bigint, c8::bigint, c9::bigint, c10::bytea, c11::bytea, c12::bigint, c13::bigint, c14::bigint FROM (SELECT a1, 1, time_us, seq, previous_us, number, ordinal, 0, 0, NULL, NULL, 0, 0, 0 FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = a4) AS step(c1, c2, c3, c4, c5, c6, c7, c8, c9, c10, c11, c12, c13, c14); END IF;
IF a5 <> 0 THEN RETURN QUERY SELECT c1::bigint, c2::bigint, c3::bigint, c4::bigint, c5::bigint, c6::bigint, c7::bigint, c8::bigint, c9::bigint, c10::bytea, c11::bytea, c12::bigint, c13::bigint, c14::bigint FROM (SELECT a1, 1, time_us, seq, previous_us, number, ordinal, 0, 0, NULL, NULL, 0, 0, 0 FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq > coalesce((SELECT seq FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND time_us < a5 ORDER BY seq DESC LIMIT 1), 0) ORDER BY seq LIMIT 1) AS step(c1, c2, c3, c4, c5, c6, c7, c8, c9, c10, c11, c12, c13, c14); END IF;
IF a6 <> 0 THEN RETURN QUERY SELECT c1::bigint, c2::bigint, c3::bigint, c4::bigint, c5::bigint, c6::bigint, c7::bigint, c8::bigint, c9::bigint, c10::bytea, c11::bytea, c12::bigint, c13::bigint, c14::bigint FROM (
      SELECT a1, 2, time_us, seq, previous_us, number, ordinal, replaces_us, replaces_seq,
        CASE WHEN total - size < a9 THEN (SELECT event FROM gossamer.entries AS e WHERE e.room = page.room AND e.seq = page.seq) END,
        CASE WHEN total - size < a9 AND has_extra THEN (SELECT extra FROM gossamer.entries AS e WHERE e.room = page.room AND e.seq = page.seq) END,
        original_us, original_seq, is_deletion
      FROM (SELECT *, sum(size) OVER (ORDER BY seq ASC ROWS UNBOUNDED PRECEDING) AS total
        FROM (SELECT room, time_us, seq, previous_us, number, ordinal, replaces_us, replaces_seq,
            length(event) + coalesce(length(extra), 0) AS size, length(extra) > 0 AS has_extra,
            original_us, original_seq, CASE WHEN replaces_seq IS NOT NULL THEN (SELECT 1
    FROM gossamer.deletions AS d WHERE d.room = gossamer.entries.room AND d.seq = gossamer.entries.seq) END AS is_deletion
          FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND event IS NOT NULL AND seq >= (WITH RECURSIVE span(room_id, hidden, low, high) AS (
      SELECT room_id, hidden, low, CASE WHEN EXISTS (SELECT 1 FROM gossamer.entries AS k WHERE k.room = room_id
        AND k.seq = low AND k.time_us > now_us - a11 AND k.ordinal > hidden) THEN low ELSE high END
      FROM (SELECT id AS room_id, ordinal - a10 AS hidden, greatest(forgotten_seq, a6) AS low,
        seq + 1 AS high FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AS whole
      UNION ALL
      SELECT room_id, hidden, CASE WHEN EXISTS (SELECT 1 FROM gossamer.entries AS k WHERE k.room = room_id
        AND k.seq = (low + high) / 2 AND k.time_us > now_us - a11 AND k.ordinal > hidden) THEN low ELSE (low + high) / 2 + 1 END,
        CASE WHEN EXISTS (SELECT 1 FROM gossamer.entries AS k WHERE k.room = room_id
        AND k.seq = (low + high) / 2 AND k.time_us > now_us - a11 AND k.ordinal > hidden) THEN (low + high) / 2 ELSE high END FROM span WHERE low < high)
    SELECT max(low) FROM span) ORDER BY seq ASC LIMIT a8) AS kept) AS page) AS step(c1, c2, c3, c4, c5, c6, c7, c8, c9, c10, c11, c12, c13, c14); END IF;
IF a7 <> 0 THEN RETURN QUERY SELECT c1::bigint, c2::bigint, c3::bigint, c4::bigint, c5::bigint, c6::bigint, c7::bigint, c8::bigint, c9::bigint, c10::bytea, c11::bytea, c12::bigint, c13::bigint, c14::bigint FROM (
      SELECT a1, 2, time_us, seq, previous_us, number, ordinal, replaces_us, replaces_seq,
        CASE WHEN total - size < a9 THEN (SELECT event FROM gossamer.entries AS e WHERE e.room = page.room AND e.seq = page.seq) END,
        CASE WHEN total - size < a9 AND has_extra THEN (SELECT extra FROM gossamer.entries AS e WHERE e.room = page.room AND e.seq = page.seq) END,
        original_us, original_seq, is_deletion
      FROM (SELECT *, sum(size) OVER (ORDER BY seq DESC ROWS UNBOUNDED PRECEDING) AS total
        FROM (SELECT room, time_us, seq, previous_us, number, ordinal, replaces_us, replaces_seq,
            length(event) + coalesce(length(extra), 0) AS size, length(extra) > 0 AS has_extra,
            original_us, original_seq, 0 AS is_deletion
          FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND event IS NOT NULL AND seq < a7 AND seq > (SELECT forgotten_seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND coalesce(CASE WHEN replaces_seq IS NOT NULL THEN (SELECT 1
    FROM gossamer.deletions AS d WHERE d.room = gossamer.entries.room AND d.seq = gossamer.entries.seq) END, 0) * a12 <> 1 ORDER BY seq DESC LIMIT a8) AS kept) AS page) AS step(c1, c2, c3, c4, c5, c6, c7, c8, c9, c10, c11, c12, c13, c14); END IF;
END LOOP; END $_$;


ALTER FUNCTION gossamer.read_7688e593(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[]) OWNER TO gossamer;

--
-- Name: record_rules_fe77890f(bytea[], bytea[], bigint[], bigint[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.record_rules_fe77890f(bytea[], bytea[], bigint[], bigint[], bigint[]) RETURNS TABLE(r1 bigint)
    LANGUAGE plpgsql
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bytea; a2 bytea; a3 bigint; a4 bigint; a5 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2, a3, a4, a5 IN SELECT * FROM unnest($1, $2, $3, $4, $5) LOOP

          INSERT INTO gossamer.rules VALUES (a1, a2, a3, a4, a5)
          ON CONFLICT (nsp, pattern, is_rule) DO UPDATE SET size = a4, age_us = a5;
END LOOP; END $_$;


ALTER FUNCTION gossamer.record_rules_fe77890f(bytea[], bytea[], bigint[], bigint[], bigint[]) OWNER TO gossamer;

--
-- Name: remove_092db428(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.remove_092db428(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[]) RETURNS TABLE(r1 bigint)
    LANGUAGE plpgsql
    SET lock_timeout TO '250'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bigint; a2 bytea; a3 bytea; a4 bigint; a5 bigint; a6 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2, a3, a4, a5, a6 IN SELECT * FROM unnest($1, $2, $3, $4, $5, $6) LOOP
DELETE FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq < a1 AND time_us <= a6 AND (ordinal <= a4 OR time_us <= a5 OR seq <= (SELECT forgotten_seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3));
DELETE FROM gossamer.deletions WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq < coalesce((SELECT seq FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) ORDER BY seq LIMIT 1), a1);
SELECT 1 WHERE a1 = (SELECT seq FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) ORDER BY seq LIMIT 1) INTO r1; IF FOUND THEN RETURN NEXT; END IF;
END LOOP; END $_$;


ALTER FUNCTION gossamer.remove_092db428(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[]) OWNER TO gossamer;

--
-- Name: remove_165e6238(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.remove_165e6238(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[]) RETURNS TABLE(r1 bigint)
    LANGUAGE plpgsql
    SET lock_timeout TO '250'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bigint; a2 bytea; a3 bytea; a4 bigint; a5 bigint; a6 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2, a3, a4, a5, a6 IN SELECT * FROM unnest($1, $2, $3, $4, $5, $6) LOOP
IF a3 IS DISTINCT FROM locked_room THEN BEGIN
PERFORM set_config('lock_timeout', '1', true);
PERFORM set_config('lock_timeout', '250', true) FROM gossamer.rooms WHERE nsp = a2 AND name = a3
  AND abs(extract(epoch FROM clock_timestamp()) * 1000000 - time_us) < 1000000;
DELETE FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq < a1 AND time_us <= a6 AND (ordinal <= a4 OR time_us <= a5 OR seq <= (SELECT forgotten_seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3));
DELETE FROM gossamer.deletions WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq < coalesce((SELECT seq FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) ORDER BY seq LIMIT 1), a1);
SELECT 1 WHERE a1 = (SELECT seq FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) ORDER BY seq LIMIT 1) INTO r1; IF FOUND THEN RETURN NEXT; END IF;
CONTINUE;
EXCEPTION WHEN lock_not_available THEN locked_room := a3; END; END IF;
SELECT 1 WHERE false INTO r1; IF FOUND THEN RETURN NEXT; END IF;
END LOOP; END $_$;


ALTER FUNCTION gossamer.remove_165e6238(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[]) OWNER TO gossamer;

--
-- Name: remove_e9fff11f(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.remove_e9fff11f(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[]) RETURNS TABLE(r1 bigint)
    LANGUAGE plpgsql
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bigint; a2 bytea; a3 bytea; a4 bigint; a5 bigint; a6 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2, a3, a4, a5, a6 IN SELECT * FROM unnest($1, $2, $3, $4, $5, $6) LOOP
DELETE FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq < a1 AND time_us <= a6 AND (ordinal <= a4 OR time_us <= a5 OR seq <= (SELECT forgotten_seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3));
DELETE FROM gossamer.deletions WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq < coalesce((SELECT seq FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) ORDER BY seq LIMIT 1), a1);
SELECT 1 WHERE a1 = (SELECT seq FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) ORDER BY seq LIMIT 1) INTO r1; IF FOUND THEN RETURN NEXT; END IF;
END LOOP; END $_$;


ALTER FUNCTION gossamer.remove_e9fff11f(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[]) OWNER TO gossamer;

--
-- Name: remove_revocations_597f0115(bytea[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.remove_revocations_597f0115(bytea[], bigint[]) RETURNS TABLE(r1 bigint)
    LANGUAGE plpgsql
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bytea; a2 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2 IN SELECT * FROM unnest($1, $2) LOOP

          DELETE FROM gossamer.revocations
          WHERE list = a1 AND greatest(at_us, until_us) < now_us - a2
            AND number <= (SELECT max(number) FROM (SELECT number FROM gossamer.revocations
              WHERE list = a1 AND greatest(at_us, until_us) < now_us - a2
              ORDER BY number LIMIT 10000) AS ended);
END LOOP; END $_$;


ALTER FUNCTION gossamer.remove_revocations_597f0115(bytea[], bigint[]) OWNER TO gossamer;

--
-- Name: revocations_2b6c4685(bytea[], bigint[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.revocations_2b6c4685(bytea[], bigint[], bigint[]) RETURNS TABLE(r1 bytea, r2 bigint, r3 bigint, r4 bigint)
    LANGUAGE plpgsql STABLE
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bytea; a2 bigint; a3 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2, a3 IN SELECT * FROM unnest($1, $2, $3) LOOP
RETURN QUERY SELECT c1::bytea, c2::bigint, c3::bigint, c4::bigint FROM (
          SELECT key, at_us, until_us, number FROM gossamer.revocations
          WHERE list = a1 AND number > a2 ORDER BY number LIMIT a3) AS step(c1, c2, c3, c4);
END LOOP; END $_$;


ALTER FUNCTION gossamer.revocations_2b6c4685(bytea[], bigint[], bigint[]) OWNER TO gossamer;

--
-- Name: revoke_74a92c2e(bytea[], bytea[], bigint[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.revoke_74a92c2e(bytea[], bytea[], bigint[], bigint[]) RETURNS TABLE(r1 bigint)
    LANGUAGE plpgsql
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bytea; a2 bytea; a3 bigint; a4 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2, a3, a4 IN SELECT * FROM unnest($1, $2, $3, $4) LOOP
UPDATE gossamer.meta SET revocation_number = greatest(revocation_number + 1, now_us);

          INSERT INTO gossamer.revocations AS r
          VALUES (a1, a2, a3, a4, (SELECT revocation_number FROM gossamer.meta))
          ON CONFLICT (list, key) DO UPDATE SET at_us = a3, until_us = a4, number = excluded.number
          WHERE (r.at_us, r.until_us) < (a3, a4);
END LOOP; END $_$;


ALTER FUNCTION gossamer.revoke_74a92c2e(bytea[], bytea[], bigint[], bigint[]) OWNER TO gossamer;

--
-- Name: rooms_d6d6979b(bytea[], bytea[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.rooms_d6d6979b(bytea[], bytea[], bigint[]) RETURNS TABLE(r1 bytea, r2 bigint, r3 bigint, r4 bigint, r5 bigint, r6 bigint, r7 bigint)
    LANGUAGE plpgsql STABLE
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bytea; a2 bytea; a3 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2, a3 IN SELECT * FROM unnest($1, $2, $3) LOOP
RETURN QUERY SELECT c1::bytea, c2::bigint, c3::bigint, c4::bigint, c5::bigint, c6::bigint, c7::bigint FROM (SELECT name, ordinal, forgotten_seq, now_us, (SELECT e.time_us FROM gossamer.entries AS e WHERE e.room = r.id ORDER BY e.seq LIMIT 1), (SELECT e.seq FROM gossamer.entries AS e WHERE e.room = r.id ORDER BY e.seq LIMIT 1), (SELECT e.ordinal FROM gossamer.entries AS e WHERE e.room = r.id ORDER BY e.seq LIMIT 1) FROM gossamer.rooms AS r WHERE nsp = a1 AND name > a2 ORDER BY name LIMIT a3) AS step(c1, c2, c3, c4, c5, c6, c7);
END LOOP; END $_$;


ALTER FUNCTION gossamer.rooms_d6d6979b(bytea[], bytea[], bigint[]) OWNER TO gossamer;

--
-- Name: rules_d08050aa(bytea[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.rules_d08050aa(bytea[]) RETURNS TABLE(r1 bytea, r2 bigint, r3 bigint, r4 bigint)
    LANGUAGE plpgsql STABLE
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bytea;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1 IN SELECT * FROM unnest($1) LOOP
RETURN QUERY SELECT c1::bytea, c2::bigint, c3::bigint, c4::bigint FROM (SELECT pattern, is_rule, size, age_us FROM gossamer.rules WHERE nsp = a1) AS step(c1, c2, c3, c4);
END LOOP; END $_$;


ALTER FUNCTION gossamer.rules_d08050aa(bytea[]) OWNER TO gossamer;

--
-- Name: save_9d160fea(bytea[], bytea[], bigint[], bytea[], bytea[], bytea[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.save_9d160fea(bytea[], bytea[], bigint[], bytea[], bytea[], bytea[], bigint[]) RETURNS TABLE(r1 bigint)
    LANGUAGE plpgsql
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bytea; a2 bytea; a3 bigint; a4 bytea; a5 bytea; a6 bytea; a7 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2, a3, a4, a5, a6, a7 IN SELECT * FROM unnest($1, $2, $3, $4, $5, $6, $7) LOOP

          UPDATE gossamer.entities SET state = CASE WHEN length(a4) > 0 THEN a4 END,
            attachments = a5, timers = a6, due_ms = nullif(a7, 0), fence = a3
          WHERE type = a1 AND key = a2 AND fence <= a3 RETURNING 1 INTO r1; IF FOUND THEN RETURN NEXT; END IF;
END LOOP; END $_$;


ALTER FUNCTION gossamer.save_9d160fea(bytea[], bytea[], bigint[], bytea[], bytea[], bytea[], bigint[]) OWNER TO gossamer;

--
-- Name: write_45b8be7e(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.write_45b8be7e(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[]) RETURNS TABLE(r1 bigint, r2 bigint, r3 bigint, r4 bigint, r5 bigint, r6 bigint, r7 bigint, r8 bigint, r9 bigint, r10 bigint)
    LANGUAGE plpgsql
    SET lock_timeout TO '2000'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bigint; a2 bytea; a3 bytea; a4 bigint; a5 bigint; a6 bigint; a7 bigint; a8 bigint; a9 bigint; a10 bytea; a11 bytea; a12 bigint; a13 bigint; a14 bigint; a15 bigint; a16 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;

IF cardinality($1) > 2 AND 0 = ALL($12) AND 0 = ALL($7) THEN RETURN QUERY
  WITH given AS (
    SELECT *, row_number() OVER same_room AS nth, count(*) OVER same_room AS total
    FROM unnest($1, $3, $4, $5, $6, $10, $11) AS one(place, name, key_hash, digest, call_id, event, extra)
    WINDOW same_room AS (PARTITION BY name ORDER BY place
      ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING)),
  heads AS (
    INSERT INTO gossamer.rooms AS r (nsp, name, seq, time_us, number, ordinal)
    SELECT $2[1], name, total, now_us + total - 1, total, total FROM given WHERE nth = 1 ORDER BY name
    ON CONFLICT (nsp, name) DO UPDATE SET seq = r.seq + excluded.seq, previous_us = r.time_us,
      time_us = greatest(r.time_us + excluded.seq, excluded.time_us),
      number = r.number + excluded.seq, ordinal = r.ordinal + excluded.seq RETURNING *),
  made AS (
    SELECT place, id, seq - total + nth AS seq, time_us - total + nth AS time_us,
      CASE nth WHEN 1 THEN previous_us ELSE time_us - total + nth - 1 END AS previous_us,
      number - total + nth AS number, ordinal - total + nth AS ordinal,
      key_hash, digest, call_id, event, extra FROM given FULL JOIN heads USING (name)),
  added AS (
    INSERT INTO gossamer.entries SELECT id, seq, time_us, previous_us, number, ordinal, NULL, NULL,
      key_hash, digest, call_id, event, nullif(extra, '') FROM made)
  SELECT place, 0::bigint, time_us, seq, previous_us, number, digest, call_id, 0::bigint, 0::bigint
  FROM made;
  RETURN;
END IF;
FOR a1, a2, a3, a4, a5, a6, a7, a8, a9, a10, a11, a12, a13, a14, a15, a16 IN SELECT * FROM unnest($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16) LOOP
IF a12 <> 0 THEN INSERT INTO gossamer.rooms AS r (nsp, name) VALUES (a2, a3)
            ON CONFLICT (nsp, name) DO UPDATE SET seq = r.seq; END IF;
IF a12 <> 0 THEN SELECT a1, 1, time_us, seq, previous_us, number, digest, call_id, original_us, original_seq FROM gossamer.entries WHERE key_hash = a4 AND key_hash <> 0 AND room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF; CONTINUE WHEN FOUND; END IF;
IF a13 <> 0 THEN SELECT a1, 2, 0, 0, 0, 0, 0, 0, 0, 0 INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF; CONTINUE WHEN FOUND; END IF;
IF a8 <> 0 THEN SELECT a1, 2, 0, 0, 0, 0, 0, 0, 0, 0 WHERE NOT EXISTS (SELECT 1 FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = a8 AND time_us = a9 AND seq > (SELECT forgotten_seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3)) INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF; CONTINUE WHEN FOUND; END IF;
IF a8 <> 0 THEN SELECT a1, 3, 0, 0, 0, 0, 0, 0, 0, 0 FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = a8 AND time_us = a9 AND seq > (SELECT forgotten_seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND event IS NULL INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF; CONTINUE WHEN FOUND; END IF;
IF a8 <> 0 THEN UPDATE gossamer.entries SET event = NULL, extra = NULL WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = a8; END IF;
IF a14 <> 0 THEN UPDATE gossamer.entries SET event = NULL, extra = NULL WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND event IS NOT NULL AND seq > (SELECT seq - 1000 FROM gossamer.rooms WHERE nsp = a2 AND name = a3); END IF;

          INSERT INTO gossamer.rooms AS r (nsp, name, seq, time_us, number, ordinal, forgotten_seq)
          VALUES (a2, a3, 1, now_us, greatest(1, a7) * (1 - a14), a15, a14)
          ON CONFLICT (nsp, name) DO UPDATE SET seq = r.seq + 1, previous_us = r.time_us,
            time_us = greatest(r.time_us + 1, now_us), ordinal = r.ordinal + a15,
            number = greatest(r.number + 1, a7) * (1 - a14),
            forgotten_seq = CASE a14 WHEN 1 THEN r.seq + 1 ELSE r.forgotten_seq END;
IF a8 <> 0 THEN DELETE FROM gossamer.deletions WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = (SELECT seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3); END IF;
IF a16 <> 0 THEN INSERT INTO gossamer.deletions
            SELECT id, seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3; END IF;

          INSERT INTO gossamer.entries
          SELECT id, seq, time_us, previous_us, number, ordinal, nullif(a8, 0), nullif(a9, 0), a4,
            a5, a6, CASE a14 WHEN 0 THEN a10 END, CASE WHEN length(a11) > 0 THEN a11 END,
            CASE WHEN a8 <> 0 THEN (SELECT coalesce(original_seq, replaces_seq)
              FROM gossamer.entries AS e WHERE e.room = id AND e.seq = a8) END,
            CASE WHEN a8 <> 0 THEN (SELECT coalesce(original_us, replaces_us)
              FROM gossamer.entries AS e WHERE e.room = id AND e.seq = a8) END
          FROM gossamer.rooms WHERE nsp = a2 AND name = a3 RETURNING a1, 0, time_us, seq, previous_us, number, digest, call_id, original_us, original_seq INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF;
END LOOP; END $_$;


ALTER FUNCTION gossamer.write_45b8be7e(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[]) OWNER TO gossamer;

--
-- Name: write_4f5966f7(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.write_4f5966f7(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[]) RETURNS TABLE(r1 bigint, r2 bigint, r3 bigint, r4 bigint, r5 bigint, r6 bigint, r7 bigint, r8 bigint, r9 bigint, r10 bigint)
    LANGUAGE plpgsql
    SET lock_timeout TO '250'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bigint; a2 bytea; a3 bytea; a4 bigint; a5 bigint; a6 bigint; a7 bigint; a8 bigint; a9 bigint; a10 bytea; a11 bytea; a12 bigint; a13 bigint; a14 bigint; a15 bigint; a16 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;
FOR a1, a2, a3, a4, a5, a6, a7, a8, a9, a10, a11, a12, a13, a14, a15, a16 IN SELECT * FROM unnest($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16) LOOP
IF a3 IS DISTINCT FROM locked_room THEN BEGIN
PERFORM set_config('lock_timeout', '1', true);
PERFORM set_config('lock_timeout', '250', true) FROM gossamer.rooms WHERE nsp = a2 AND name = a3
  AND abs(extract(epoch FROM clock_timestamp()) * 1000000 - time_us) < 1000000;
IF a12 <> 0 THEN INSERT INTO gossamer.rooms AS r (nsp, name) VALUES (a2, a3)
            ON CONFLICT (nsp, name) DO UPDATE SET seq = r.seq; END IF;
IF a12 <> 0 THEN SELECT a1, 1, time_us, seq, previous_us, number, digest, call_id, original_us, original_seq FROM gossamer.entries WHERE key_hash = a4 AND key_hash <> 0 AND room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF; CONTINUE WHEN FOUND; END IF;
IF a13 <> 0 THEN SELECT a1, 2, 0, 0, 0, 0, 0, 0, 0, 0 INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF; CONTINUE WHEN FOUND; END IF;
IF a8 <> 0 THEN SELECT a1, 2, 0, 0, 0, 0, 0, 0, 0, 0 WHERE NOT EXISTS (SELECT 1 FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = a8 AND time_us = a9 AND seq > (SELECT forgotten_seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3)) INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF; CONTINUE WHEN FOUND; END IF;
IF a8 <> 0 THEN SELECT a1, 3, 0, 0, 0, 0, 0, 0, 0, 0 FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = a8 AND time_us = a9 AND seq > (SELECT forgotten_seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND event IS NULL INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF; CONTINUE WHEN FOUND; END IF;
IF a8 <> 0 THEN UPDATE gossamer.entries SET event = NULL, extra = NULL WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = a8; END IF;
IF a14 <> 0 THEN UPDATE gossamer.entries SET event = NULL, extra = NULL WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND event IS NOT NULL AND seq > (SELECT seq - 1000 FROM gossamer.rooms WHERE nsp = a2 AND name = a3); END IF;

          INSERT INTO gossamer.rooms AS r (nsp, name, seq, time_us, number, ordinal, forgotten_seq)
          VALUES (a2, a3, 1, now_us, greatest(1, a7) * (1 - a14), a15, a14)
          ON CONFLICT (nsp, name) DO UPDATE SET seq = r.seq + 1, previous_us = r.time_us,
            time_us = greatest(r.time_us + 1, now_us), ordinal = r.ordinal + a15,
            number = greatest(r.number + 1, a7) * (1 - a14),
            forgotten_seq = CASE a14 WHEN 1 THEN r.seq + 1 ELSE r.forgotten_seq END;
IF a8 <> 0 THEN DELETE FROM gossamer.deletions WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = (SELECT seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3); END IF;
IF a16 <> 0 THEN INSERT INTO gossamer.deletions
            SELECT id, seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3; END IF;

          INSERT INTO gossamer.entries
          SELECT id, seq, time_us, previous_us, number, ordinal, nullif(a8, 0), nullif(a9, 0), a4,
            a5, a6, CASE a14 WHEN 0 THEN a10 END, CASE WHEN length(a11) > 0 THEN a11 END,
            CASE WHEN a8 <> 0 THEN (SELECT coalesce(original_seq, replaces_seq)
              FROM gossamer.entries AS e WHERE e.room = id AND e.seq = a8) END,
            CASE WHEN a8 <> 0 THEN (SELECT coalesce(original_us, replaces_us)
              FROM gossamer.entries AS e WHERE e.room = id AND e.seq = a8) END
          FROM gossamer.rooms WHERE nsp = a2 AND name = a3 RETURNING a1, 0, time_us, seq, previous_us, number, digest, call_id, original_us, original_seq INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF;
CONTINUE;
EXCEPTION WHEN lock_not_available THEN locked_room := a3; END; END IF;
SELECT a1, 4, 0, 0, 0, 0, 0, 0, 0, 0 INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF;
END LOOP; END $_$;


ALTER FUNCTION gossamer.write_4f5966f7(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[]) OWNER TO gossamer;

--
-- Name: write_f6b387ec(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[]); Type: FUNCTION; Schema: gossamer; Owner: gossamer
--

CREATE FUNCTION gossamer.write_f6b387ec(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[]) RETURNS TABLE(r1 bigint, r2 bigint, r3 bigint, r4 bigint, r5 bigint, r6 bigint, r7 bigint, r8 bigint, r9 bigint, r10 bigint)
    LANGUAGE plpgsql
    SET lock_timeout TO '250'
    SET plan_cache_mode TO 'force_generic_plan'
    SET jit TO 'off'
    SET row_security TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $_$
DECLARE now_us bigint := extract(epoch FROM clock_timestamp()) * 1000000; locked_room bytea; a1 bigint; a2 bytea; a3 bytea; a4 bigint; a5 bigint; a6 bigint; a7 bigint; a8 bigint; a9 bigint; a10 bytea; a11 bytea; a12 bigint; a13 bigint; a14 bigint; a15 bigint; a16 bigint;
BEGIN 
IF current_setting('transaction_read_only') = 'on' THEN
  RAISE read_only_sql_transaction USING MESSAGE = 'the server is read-only'; END IF;
IF current_setting('client_min_messages') = 'error' THEN
  PERFORM set_config('client_min_messages', 'warning', true); END IF;

IF cardinality($1) > 2 AND 0 = ALL($12) AND 0 = ALL($7) THEN RETURN QUERY
  WITH given AS (
    SELECT *, row_number() OVER same_room AS nth, count(*) OVER same_room AS total
    FROM unnest($1, $3, $4, $5, $6, $10, $11) AS one(place, name, key_hash, digest, call_id, event, extra)
    WINDOW same_room AS (PARTITION BY name ORDER BY place
      ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING)),
  heads AS (
    INSERT INTO gossamer.rooms AS r (nsp, name, seq, time_us, number, ordinal)
    SELECT $2[1], name, total, now_us + total - 1, total, total FROM given WHERE nth = 1 ORDER BY name
    ON CONFLICT (nsp, name) DO UPDATE SET seq = r.seq + excluded.seq, previous_us = r.time_us,
      time_us = greatest(r.time_us + excluded.seq, excluded.time_us),
      number = r.number + excluded.seq, ordinal = r.ordinal + excluded.seq RETURNING *),
  made AS (
    SELECT place, id, seq - total + nth AS seq, time_us - total + nth AS time_us,
      CASE nth WHEN 1 THEN previous_us ELSE time_us - total + nth - 1 END AS previous_us,
      number - total + nth AS number, ordinal - total + nth AS ordinal,
      key_hash, digest, call_id, event, extra FROM given FULL JOIN heads USING (name)),
  added AS (
    INSERT INTO gossamer.entries SELECT id, seq, time_us, previous_us, number, ordinal, NULL, NULL,
      key_hash, digest, call_id, event, nullif(extra, '') FROM made)
  SELECT place, 0::bigint, time_us, seq, previous_us, number, digest, call_id, 0::bigint, 0::bigint
  FROM made;
  RETURN;
END IF;
FOR a1, a2, a3, a4, a5, a6, a7, a8, a9, a10, a11, a12, a13, a14, a15, a16 IN SELECT * FROM unnest($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16) LOOP
IF a12 <> 0 THEN INSERT INTO gossamer.rooms AS r (nsp, name) VALUES (a2, a3)
            ON CONFLICT (nsp, name) DO UPDATE SET seq = r.seq; END IF;
IF a12 <> 0 THEN SELECT a1, 1, time_us, seq, previous_us, number, digest, call_id, original_us, original_seq FROM gossamer.entries WHERE key_hash = a4 AND key_hash <> 0 AND room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF; CONTINUE WHEN FOUND; END IF;
IF a13 <> 0 THEN SELECT a1, 2, 0, 0, 0, 0, 0, 0, 0, 0 INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF; CONTINUE WHEN FOUND; END IF;
IF a8 <> 0 THEN SELECT a1, 2, 0, 0, 0, 0, 0, 0, 0, 0 WHERE NOT EXISTS (SELECT 1 FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = a8 AND time_us = a9 AND seq > (SELECT forgotten_seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3)) INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF; CONTINUE WHEN FOUND; END IF;
IF a8 <> 0 THEN SELECT a1, 3, 0, 0, 0, 0, 0, 0, 0, 0 FROM gossamer.entries WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = a8 AND time_us = a9 AND seq > (SELECT forgotten_seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND event IS NULL INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF; CONTINUE WHEN FOUND; END IF;
IF a8 <> 0 THEN UPDATE gossamer.entries SET event = NULL, extra = NULL WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = a8; END IF;
IF a14 <> 0 THEN UPDATE gossamer.entries SET event = NULL, extra = NULL WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND event IS NOT NULL AND seq > (SELECT seq - 1000 FROM gossamer.rooms WHERE nsp = a2 AND name = a3); END IF;

          INSERT INTO gossamer.rooms AS r (nsp, name, seq, time_us, number, ordinal, forgotten_seq)
          VALUES (a2, a3, 1, now_us, greatest(1, a7) * (1 - a14), a15, a14)
          ON CONFLICT (nsp, name) DO UPDATE SET seq = r.seq + 1, previous_us = r.time_us,
            time_us = greatest(r.time_us + 1, now_us), ordinal = r.ordinal + a15,
            number = greatest(r.number + 1, a7) * (1 - a14),
            forgotten_seq = CASE a14 WHEN 1 THEN r.seq + 1 ELSE r.forgotten_seq END;
IF a8 <> 0 THEN DELETE FROM gossamer.deletions WHERE room = (SELECT id FROM gossamer.rooms WHERE nsp = a2 AND name = a3) AND seq = (SELECT seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3); END IF;
IF a16 <> 0 THEN INSERT INTO gossamer.deletions
            SELECT id, seq FROM gossamer.rooms WHERE nsp = a2 AND name = a3; END IF;

          INSERT INTO gossamer.entries
          SELECT id, seq, time_us, previous_us, number, ordinal, nullif(a8, 0), nullif(a9, 0), a4,
            a5, a6, CASE a14 WHEN 0 THEN a10 END, CASE WHEN length(a11) > 0 THEN a11 END,
            CASE WHEN a8 <> 0 THEN (SELECT coalesce(original_seq, replaces_seq)
              FROM gossamer.entries AS e WHERE e.room = id AND e.seq = a8) END,
            CASE WHEN a8 <> 0 THEN (SELECT coalesce(original_us, replaces_us)
              FROM gossamer.entries AS e WHERE e.room = id AND e.seq = a8) END
          FROM gossamer.rooms WHERE nsp = a2 AND name = a3 RETURNING a1, 0, time_us, seq, previous_us, number, digest, call_id, original_us, original_seq INTO r1, r2, r3, r4, r5, r6, r7, r8, r9, r10; IF FOUND THEN RETURN NEXT; END IF;
END LOOP; END $_$;


ALTER FUNCTION gossamer.write_f6b387ec(bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[], bigint[], bytea[], bytea[], bigint[], bigint[], bigint[], bigint[], bigint[]) OWNER TO gossamer;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: deletions; Type: TABLE; Schema: gossamer; Owner: gossamer
--

CREATE TABLE gossamer.deletions (
    room bigint NOT NULL,
    seq bigint NOT NULL
);


ALTER TABLE gossamer.deletions OWNER TO gossamer;

--
-- Name: entities; Type: TABLE; Schema: gossamer; Owner: gossamer
--

CREATE TABLE gossamer.entities (
    type bytea NOT NULL,
    key bytea NOT NULL,
    fence bigint NOT NULL,
    due_ms bigint,
    timers bytea,
    state bytea,
    attachments bytea
);
ALTER TABLE ONLY gossamer.entities ALTER COLUMN timers SET STATISTICS 0;
ALTER TABLE ONLY gossamer.entities ALTER COLUMN state SET STATISTICS 0;
ALTER TABLE ONLY gossamer.entities ALTER COLUMN attachments SET STATISTICS 0;


ALTER TABLE gossamer.entities OWNER TO gossamer;

--
-- Name: entries; Type: TABLE; Schema: gossamer; Owner: gossamer
--

CREATE TABLE gossamer.entries (
    room bigint NOT NULL,
    seq bigint NOT NULL,
    time_us bigint NOT NULL,
    previous_us bigint NOT NULL,
    number bigint NOT NULL,
    ordinal bigint NOT NULL,
    replaces_seq bigint,
    replaces_us bigint,
    key_hash bigint NOT NULL,
    digest bigint NOT NULL,
    call_id bigint NOT NULL,
    event bytea,
    extra bytea,
    original_seq bigint,
    original_us bigint
);
ALTER TABLE ONLY gossamer.entries ALTER COLUMN event SET STATISTICS 0;
ALTER TABLE ONLY gossamer.entries ALTER COLUMN extra SET STATISTICS 0;


ALTER TABLE gossamer.entries OWNER TO gossamer;

--
-- Name: meta; Type: TABLE; Schema: gossamer; Owner: gossamer
--

CREATE TABLE gossamer.meta (
    version bigint NOT NULL,
    id bigint NOT NULL,
    revocation_number bigint NOT NULL
);


ALTER TABLE gossamer.meta OWNER TO gossamer;

--
-- Name: revocations; Type: TABLE; Schema: gossamer; Owner: gossamer
--

CREATE TABLE gossamer.revocations (
    list bytea NOT NULL,
    key bytea NOT NULL,
    at_us bigint NOT NULL,
    until_us bigint NOT NULL,
    number bigint NOT NULL
);


ALTER TABLE gossamer.revocations OWNER TO gossamer;

--
-- Name: rooms; Type: TABLE; Schema: gossamer; Owner: gossamer
--

CREATE TABLE gossamer.rooms (
    id bigint NOT NULL,
    nsp bytea NOT NULL,
    name bytea NOT NULL,
    seq bigint DEFAULT 0 NOT NULL,
    time_us bigint DEFAULT 0 NOT NULL,
    previous_us bigint DEFAULT 0 NOT NULL,
    number bigint DEFAULT 0 NOT NULL,
    ordinal bigint DEFAULT 0 NOT NULL,
    forgotten_seq bigint DEFAULT 0 NOT NULL
);


ALTER TABLE gossamer.rooms OWNER TO gossamer;

--
-- Name: rooms_id_seq; Type: SEQUENCE; Schema: gossamer; Owner: gossamer
--

ALTER TABLE gossamer.rooms ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME gossamer.rooms_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: rules; Type: TABLE; Schema: gossamer; Owner: gossamer
--

CREATE TABLE gossamer.rules (
    nsp bytea NOT NULL,
    pattern bytea NOT NULL,
    is_rule bigint NOT NULL,
    size bigint NOT NULL,
    age_us bigint NOT NULL
);


ALTER TABLE gossamer.rules OWNER TO gossamer;

--
-- Data for Name: deletions; Type: TABLE DATA; Schema: gossamer; Owner: gossamer
--

COPY gossamer.deletions (room, seq) FROM stdin;
1	4
1	6
\.


--
-- Data for Name: entities; Type: TABLE DATA; Schema: gossamer; Owner: gossamer
--

COPY gossamer.entities (type, key, fence, due_ms, timers, state, attachments) FROM stdin;
\.


--
-- Data for Name: entries; Type: TABLE DATA; Schema: gossamer; Owner: gossamer
--

COPY gossamer.entries (room, seq, time_us, previous_us, number, ordinal, replaces_seq, replaces_us, key_hash, digest, call_id, event, extra, original_seq, original_us) FROM stdin;
1	1	1704067206770034	0	1	1	\N	\N	-1500068394284460418	0	-1500068394284460418	\\x5b2273616964222c226669727374225d	\N	\N	\N
1	2	1704067206828757	1704067206770034	2	2	\N	\N	-1500068394284460416	0	-1500068394284460416	\N	\N	\N	\N
1	4	1704067206866866	1704067206842234	4	3	2	1704067206828757	7757496749662432825	-6283021245684784125	-1500068394284460412	\\x5b2273616964222c2264656c65746564225d	\N	\N	\N
1	3	1704067206842234	1704067206828757	3	3	\N	\N	-1500068394284460414	0	-1500068394284460414	\N	\N	\N	\N
1	5	1704067206889339	1704067206866866	5	3	3	1704067206842234	-1500068394284460410	0	-1500068394284460410	\N	\N	\N	\N
1	6	1704067206918356	1704067206889339	6	3	5	1704067206889339	-1500068394284460408	0	-1500068394284460408	\\x5b2273616964222c2264656c6574656420616674657220616e2065646974225d	\N	3	1704067206842234
1	7	1704067206926734	1704067206918356	7	4	\N	\N	-1500068394284460406	0	-1500068394284460406	\\x5b2273616964222c226c617374225d	\N	\N	\N
11	1	1704067206940594	0	1	1	\N	\N	-1500068394284460404	0	-1500068394284460404	\\x5b2273616964222c226b657074206279207468652067656e6572616c206f7074696f6e73225d	\N	\N	\N
12	1	1704067206958675	0	1	1	\N	\N	-1500068394284460402	0	-1500068394284460402	\N	\N	\N	\N
12	2	1704067206967547	1704067206958675	0	2	\N	\N	-1500068394284460400	0	-1500068394284460400	\N	\N	\N	\N
\.


--
-- Data for Name: meta; Type: TABLE DATA; Schema: gossamer; Owner: gossamer
--

COPY gossamer.meta (version, id, revocation_number) FROM stdin;
1	7998411989891041001	0
\.


--
-- Data for Name: revocations; Type: TABLE DATA; Schema: gossamer; Owner: gossamer
--

COPY gossamer.revocations (list, key, at_us, until_us, number) FROM stdin;
\.


--
-- Data for Name: rooms; Type: TABLE DATA; Schema: gossamer; Owner: gossamer
--

COPY gossamer.rooms (id, nsp, name, seq, time_us, previous_us, number, ordinal, forgotten_seq) FROM stdin;
11	\\x2f	\\x757365723a31	1	1704067206940594	0	1	1	0
12	\\x2f	\\x757365723a666f72676f7474656e	2	1704067206967547	1704067206958675	0	2	2
1	\\x2f	\\x636861743a31	7	1704067206926734	1704067206918356	7	4	0
\.


--
-- Data for Name: rules; Type: TABLE DATA; Schema: gossamer; Owner: gossamer
--

COPY gossamer.rules (nsp, pattern, is_rule, size, age_us) FROM stdin;
\\x2f	\\x636861743a2a	1	500	0
\\x2f	\\x636861743a6d6f6e7468	1	7	2592000000000
\\x2f	\\x757365723a2a	0	0	0
\.


--
-- Name: rooms_id_seq; Type: SEQUENCE SET; Schema: gossamer; Owner: gossamer
--

SELECT pg_catalog.setval('gossamer.rooms_id_seq', 15, true);


--
-- Name: deletions deletions_pkey; Type: CONSTRAINT; Schema: gossamer; Owner: gossamer
--

ALTER TABLE ONLY gossamer.deletions
    ADD CONSTRAINT deletions_pkey PRIMARY KEY (room, seq);


--
-- Name: entities entities_pkey; Type: CONSTRAINT; Schema: gossamer; Owner: gossamer
--

ALTER TABLE ONLY gossamer.entities
    ADD CONSTRAINT entities_pkey PRIMARY KEY (type, key);


--
-- Name: entries entries_pkey; Type: CONSTRAINT; Schema: gossamer; Owner: gossamer
--

ALTER TABLE ONLY gossamer.entries
    ADD CONSTRAINT entries_pkey PRIMARY KEY (room, seq);


--
-- Name: meta meta_pkey; Type: CONSTRAINT; Schema: gossamer; Owner: gossamer
--

ALTER TABLE ONLY gossamer.meta
    ADD CONSTRAINT meta_pkey PRIMARY KEY (id);


--
-- Name: revocations revocations_list_number_key; Type: CONSTRAINT; Schema: gossamer; Owner: gossamer
--

ALTER TABLE ONLY gossamer.revocations
    ADD CONSTRAINT revocations_list_number_key UNIQUE (list, number);


--
-- Name: revocations revocations_pkey; Type: CONSTRAINT; Schema: gossamer; Owner: gossamer
--

ALTER TABLE ONLY gossamer.revocations
    ADD CONSTRAINT revocations_pkey PRIMARY KEY (list, key);


--
-- Name: rooms rooms_nsp_name_key; Type: CONSTRAINT; Schema: gossamer; Owner: gossamer
--

ALTER TABLE ONLY gossamer.rooms
    ADD CONSTRAINT rooms_nsp_name_key UNIQUE (nsp, name);


--
-- Name: rooms rooms_pkey; Type: CONSTRAINT; Schema: gossamer; Owner: gossamer
--

ALTER TABLE ONLY gossamer.rooms
    ADD CONSTRAINT rooms_pkey PRIMARY KEY (id);


--
-- Name: rules rules_pkey; Type: CONSTRAINT; Schema: gossamer; Owner: gossamer
--

ALTER TABLE ONLY gossamer.rules
    ADD CONSTRAINT rules_pkey PRIMARY KEY (nsp, pattern, is_rule);


--
-- Name: gossamer_entities_due; Type: INDEX; Schema: gossamer; Owner: gossamer
--

CREATE INDEX gossamer_entities_due ON gossamer.entities USING btree (type, due_ms) WHERE (due_ms IS NOT NULL);


--
-- Name: gossamer_entries_kept; Type: INDEX; Schema: gossamer; Owner: gossamer
--

CREATE INDEX gossamer_entries_kept ON gossamer.entries USING btree (room, seq) WHERE (event IS NOT NULL);


--
-- Name: gossamer_entries_key; Type: INDEX; Schema: gossamer; Owner: gossamer
--

CREATE UNIQUE INDEX gossamer_entries_key ON gossamer.entries USING btree (key_hash, room) WHERE (key_hash <> 0);


--
-- PostgreSQL database dump complete
--


