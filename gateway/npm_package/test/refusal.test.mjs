// The program's messages about settings, in the words of a Node.js application.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { inUsersWords } from '../lib/child/refusal.cjs';

for (const [text, expected = text] of [
  ['cluster_secret and cluster_secret_file: not both', 'GOSSAMER_CLUSTER_SECRET and GOSSAMER_CLUSTER_SECRET_FILE: not both'],
  ['GOSSAMER_REDIS: redis: must be redis://host', 'GOSSAMER_REDIS: must be redis://host'],
  ['redis: is wrong', 'GOSSAMER_REDIS: is wrong'],
  ['--redis-key: redis_key = \'a\': too short', 'the option redisKey = \'a\': too short'],
  ['send_cap_bytes: is below max_http_buffer_size', 'GOSSAMER_SEND_CAP_BYTES: is below the option maxHttpBufferSize'],
  ['g.toml:3: did you mean log_level?', 'GOSSAMER_CONFIG: g.toml:3: did you mean log_level?'],
  ['cannot read /run/cluster_secret, my_key.pem, " log_level " or \' log_level \''],
]) {
  const flags = ['--max-http-buffer-size=9', '--redis-key=a'];
  it(text, () => assert.equal(inUsersWords(text, flags, { GOSSAMER_CONFIG: 'g.toml' }), expected));
}
