// The client module in the situations of real pages: components, changes of the user, and bad networks.
import { ref } from '@vue/reactivity';
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { describe } from 'node:test';
import { never_ms, until } from '../lib/server.mjs';
import { api, argumentsOf, gate, heard, roomsOf, scene } from './lib.mjs';
import {
  answerOf, badGateway, becomes, codeOf, codes, expiring, failing, inTurn, ok, open, publish, reasons, recovery, token,
} from './module_lib.mjs';

const history = { history_rooms: 'doc:*,user:*' };
const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);

scene("a client works inside Vue's ref()", async (stage) => {
  const { value: client } = ref(open(stage, await stage.start(history)).client);
  const { position } = await answerOf(client.join('doc:1'));
  assert.deepEqual([client.state, client.position('doc:1')], ['online', position]);
  assert.deepEqual(await answerOf(client.leave('doc:1')), ok);
  client.close();
  assert.equal(client.state, 'stopped');
});
