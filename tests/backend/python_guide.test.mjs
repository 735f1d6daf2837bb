// The Python program of docs/other-clients.md, on Debian's python-socketio.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Process } from '../lib/launcher.mjs';
import { until } from '../clients/lib/server.mjs';
import { api, scene, variables } from './lib.mjs';
import { answerOf, badGateway, becomes, expired, inTurn, publish, recovery, token } from './module_lib.mjs';

const page = fs.readFileSync(new URL('../../docs/other-clients.md', import.meta.url), 'utf8');
const options = { ...recovery, lanes: 1, history_rooms: 'doc:*', history_size: 10_000 };
const room = 'doc:1';

/** Starts the program, and waits for its join. `route` answers its requests for a token. */
async function follow(stage, server, route) {
  const site = await stage.serve(async (_, response) => {
    const text = await route(response);
    if (text) response.end(text);
  });
  const source = stage.file('follow.py', /^```python\n(.*?)^```/ms.exec(page)[1]);
  const program = new Process(['/usr/bin/python3', source, server.url, site, room]);
  stage.after(() => program.end('SIGKILL'));
  await program.says('joined');
  return { program, printed: () => program.output.match(/^(message|reset).*/gm) ?? [] };
}

scene('it prints each entry once and in order while all nodes are replaced', async (stage) => {
  const fleet = await stage.fleet(['--drain-time=300'], variables(options));
  const expected = [];
  const { program, printed } = await follow(stage, fleet, () => token());
  let hasRolled = false;
  async function keepPublishing() {
    while (!hasRolled) {
      const number = expected.length;
      const attempt = () => api(fleet, 'publish', { room, event: 'message', args: [number] }, { 'idempotency-key': number });
      // A node that stops closes the connection, and the key makes the repeat safe.
      await until(() => attempt().then(({ ok }) => ok, () => false), 'a publish');
      expected.push(`message ${number}`);
      await sleep(20);
    }
  }
  await Promise.all([keepPublishing(), fleet.roll().finally(() => { hasRolled = true; })]);
  const burst = [...Array(250).keys()];
  await publish(fleet, room, ...burst);
  await becomes(printed, [...expected, ...burst.map((number) => `message ${number}`)]);
  assert.match(program.log, /reconnecting/);
  assert.doesNotMatch(program.log, /TypeError/);
});

scene('it outlasts a failing token route, reports a reset, and ends at a ban', async (stage) => {
  const node = await stage.start(options);
  const { program, printed } = await follow(stage, node, inTurn(badGateway, expired, () => token()));
  program.signal('SIGSTOP');
  await publish(node, room, 'lost');
  await api(node, 'forget', { room });
  program.signal('SIGCONT');
  await until(() => printed().includes('reset'), 'the reset');
  await publish(node, room, 1);
  await becomes(() => printed().slice(printed().indexOf('reset')), ['reset', 'message 1']);
  await api(node, 'revoke', { user: 'ada' });
  assert.equal((await answerOf(program.ended)).code, 1);
  assert.match(program.log, /refused: .*token_revoked/);
});
