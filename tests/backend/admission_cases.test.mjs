// The table of admission: what a connect, a refresh and a return give, for each combination of a token, a hook's reply and
// earlier commands. It uses only what release 0.5 has, so GOSSAMER_PROGRAM may also name that release.
import assert from 'node:assert/strict';
import { until } from '../clients/lib/server.mjs';
import { api, comeBack, goAway, now, outcome, roomsOf, sharedScene, sign } from './lib.mjs';

const startTime = now();
const forged = { forged: true };
const expired = { exp: startTime - 5 };
const refusal = { error: { code: 'no_entry' } };
const [one, two, tooMany] = [{ rooms: ['r:1'] }, { rooms: ['r:1', 'r:2'] }, { rooms: ['r:1', 'r:2', 'r:3', 'r:4'] }];
const reissued = { iat: startTime - 50 }; // This is another token, but it is older than every command.
const later = { isLater: true }; // This token is newer than every command.

// A step gets the case, and returns its result. In a reply, `sub: true` stands for the case's user.
async function present(run, claims, reply = {}) {
  run.backend.reply = () => ({ ...reply, sub: reply.sub === true ? run.user : reply.sub });
  if (claims === null) return undefined;
  const iat = claims.isLater ? now() + 5 : startTime - 60;
  return sign({ sub: run.user, exp: startTime + 3600, iat, ...claims }, claims.forged && Buffer.alloc(32));
}
const rooms = async ({ node, client }) => (await roomsOf(node, client)).filter((room) => !room.startsWith('user:')).join(' ');

const connect = (claims, reply) => async (run) => {
  const client = run.stage.open(run.node, { token: await present(run, claims, reply) });
  run.client = client;
  await until(() => client.connected || client.refusal, 'an admission');
  return client.refusal?.message ?? `in ${await rooms(run)}`;
};
const refresh = (claims, reply) => async (run) => {
  const result = await outcome(run.client, 'gossamer:refresh', await present(run, claims, reply));
  return `${result === true ? 'in' : result} ${await rooms(run)}`;
};
const returns = (claims, reply) => async (run) => {
  await api(run.node, 'emit', { to: [run.client.id], event: 'offset' });
  await until(() => run.client.events.some(([name]) => name === 'offset'), 'an offset');
  await goAway(run.node, run.client);
  run.client.auth = { token: await present(run, claims, reply) };
  const result = await comeBack(run.node, run.client);
  return typeof result === 'string' ? result : `${result ? 'recovered' : 'new'} ${await rooms(run)}`;
};
const command = (route, bodyOf) => async (run) => assert.ok((await api(run.node, route, bodyOf(run.user))).complete);
const revoke = command('revoke', (user) => ({ user }));
const add = (...names) => command('join', (user) => ({ to: [`user:${user}`], rooms: names }));
const remove = (room) => command('leave', (user) => ({ to: [`user:${user}`], rooms: [room], bar: false }));
const bar = (room) => command('leave', (user) => ({ to: [`user:${user}`], rooms: [room] }));
const clientSends = (name, room) => async (run) => assert.equal(await outcome(run.client, `gossamer:${name}`, room), true);

// Each row has its steps, and then the result of the last one.
const withTokens = {
  'a token gives its rooms': [connect(two), 'in r:1 r:2'],
  'no token': [connect(null), 'unauthorized'],
  'a forged token': [connect(forged), 'token_invalid'],
  'a claim of the wrong type': [connect({ rooms: 7 }), 'token_invalid'],
  'an expired token': [connect(expired), 'token_expired'],
  'a revoked token': [revoke, connect(one), 'token_revoked'],
  'a revoked user without iat': [revoke, connect({ iat: undefined }), 'token_revoked'],
  'a revoked user with an iat far ahead': [revoke, connect({ iat: startTime + 3000 }), 'token_revoked'],
  'a token after the revocation': [revoke, connect({ ...one, ...later }), 'in r:1'],
  'too many rooms': [connect(tooMany), 'too_many_rooms'],
  'too many rooms come before the revocation': [revoke, connect(tooMany), 'too_many_rooms'],
  'a barred room': [bar('r:1'), connect(two), 'in r:2'],
  'a barred room counts towards the limit': [bar('r:1'), connect(tooMany), 'too_many_rooms'],
  'a token after the bar': [bar('r:1'), connect({ ...two, ...later }), 'in r:1 r:2'],
  'a refresh adds and takes rooms': [connect(two), refresh({ rooms: ['r:2', 'r:3'] }), 'in r:2 r:3'],
  'a refresh keeps rooms of the API': [connect(one), add('r:9'), refresh({}), 'in r:9'],
  'a refresh keeps open rooms': [connect({ rooms: ['open:1'] }), refresh({}), 'in open:1'],
  'a refresh takes a room of a lost pattern': [connect({ join: ['r:*'] }), clientSends('join', 'r:5'), refresh({}), 'in'],
  'a refresh with a forged token': [connect(one), refresh(forged), 'token_invalid r:1'],
  'a refresh with a revoked token': [revoke, connect({ ...one, ...later }), refresh(tooMany), 'token_revoked r:1'],
  'a refresh for another user': [connect(one), refresh({ ...tooMany, sub: 'another' }), 'user_changed r:1'],
  'a refresh that grows beyond the limit': [connect(one), add('r:8', 'r:9'), refresh(two), 'too_many_rooms r:1 r:8 r:9'],
  'a refresh that stays beyond the limit': [connect(one), add('r:7', 'r:8', 'r:9'), refresh(one), 'in r:1 r:7 r:8 r:9'],
  'the same token gives no removed room back': [connect(two), remove('r:1'), refresh(two), 'in r:2'],
  'another token gives it back': [connect(two), remove('r:1'), refresh({ ...two, ...reissued }), 'in r:1 r:2'],
  'another token gives no barred room back': [connect(two), bar('r:1'), refresh({ ...two, ...reissued }), 'in r:2'],
  'a later token does': [connect(two), bar('r:1'), refresh({ ...two, ...later }), 'in r:1 r:2'],
  'a return with the same token': [connect(two), returns(two), 'recovered r:1 r:2'],
  'a return with more rooms': [connect(one), returns(two), 'recovered r:1 r:2'],
  'a return with fewer rooms': [connect(two), returns(one), 'new r:1'],
  'a return as another user': [connect(one), returns({ ...one, sub: 'somebody' }), 'new r:1'],
  'a return with an expired token': [connect(one), returns(expired), 'token_expired'],
  'a return stays out of a room that the client has left': [connect(two), clientSends('leave', 'r:1'), returns(two),
    'recovered r:2'],
  'a return stays out of a removed room': [connect(two), remove('r:1'), returns(two), 'recovered r:2'],
  'a return with a token from before a bar': [bar('r:1'), connect({ ...two, ...later }), returns(two), 'new r:2'],
  'a return with a token from after a bar': [bar('r:1'), connect(two), returns({ ...two, ...later }), 'recovered r:1 r:2'],
  'a return keeps a barred room that the API has given': [bar('r:1'), connect(two), add('r:1'), returns(two),
    'recovered r:1 r:2'],
};

const withHook = {
  'the reply alone admits': [connect(null, { sub: true, ...one }), 'in r:1'],
  'neither names a user': [connect(null, one), 'unauthorized'],
  'the reply replaces the rooms': [connect(tooMany, one), 'in r:1'],
  'the reply refuses': [connect(one, refusal), 'no_entry'],
  'a forged token comes before the reply': [connect(forged, { sub: true }), 'token_invalid'],
  'a revocation comes before the reply': [revoke, connect(one, refusal), 'token_revoked'],
  'the reply names a revoked user': [revoke, connect(null, { sub: true }), 'token_revoked'],
  'the iat of the reply counts without a token': [revoke, (run) => connect(null, { sub: true, iat: now() + 5 })(run), 'in'],
  'but not beside one': [revoke, (run) => connect({ sub: 'alias' }, { sub: true, iat: now() + 5 })(run), 'token_revoked'],
  'the reply has expired': [connect(one, expired), 'token_expired'],
  'a bar applies to the rooms of the token': [bar('r:1'), connect(two), 'in r:2'],
  'but not to those of the reply': [bar('r:1'), connect(two, two), 'in r:1 r:2'],
  'a refresh that the reply refuses': [connect(one), refresh(two, refusal), 'no_entry r:1'],
  'a refresh with a bad reply': [connect(one), refresh(two, { rooms: 7 }), 'backend_unavailable r:1'],
  'the reply gives a removed room back': [connect(two), remove('r:1'), refresh(two, two), 'in r:1 r:2'],
  'a return that the reply refuses': [connect(one), returns(one, refusal), 'no_entry'],
};

const withGuestsAndLimit = {
  'guests have no limit': [connect(null), connect(null), 'in'],
  'a forged token makes no guest': [connect(forged), 'token_invalid'],
  'a guest cannot become a user': [connect(null), refresh(one), 'user_changed'],
  'a second socket': [connect(one), connect(one), 'too_many_sockets'],
  'too many rooms come before too many sockets': [connect(one), connect(tooMany), 'too_many_rooms'],
  'too many sockets come before the revocation': [revoke, connect(later), connect(one), 'too_many_sockets'],
  'a refresh is no second socket': [connect(one), refresh(two), 'in r:1 r:2'],
  'nor is a return': [connect(one), returns(one), 'recovered r:1'],
};

function declare(title, optionsOf, rows) {
  async function prepare(stage) {
    const backend = await stage.backend('connect');
    const options = { connection_state_recovery: true, socket_rooms_max: 3, join_rooms: 'open:*', ...optionsOf(backend) };
    return { backend, node: await stage.start(options) };
  }
  const cases = Object.entries(rows).map(([name, row], index) => [name, async (stage, parts) => {
    const run = { stage, ...parts, user: `user-${index}` };
    let result;
    for (const step of row.slice(0, -1)) result = await step(run);
    assert.equal(result.trim(), row.at(-1));
  }]);
  sharedScene(title, prepare, Object.fromEntries(cases));
}

declare('admission by tokens', () => ({}), withTokens);
declare('admission with the connect hook', (backend) => backend.options, withHook);
declare('admission with guests and user_sockets_max', () => ({ auth_anonymous: true, user_sockets_max: 1 }), withGuestsAndLimit);
