// The backend on Express: it serves the page, issues tokens and answers hooks. app.py is the same on Flask.
import { fileURLToPath } from 'node:url';
import express from 'express';
import { SignJWT } from 'jose';
import { Webhook } from 'standardwebhooks';

const { GOSSAMER_AUTH_SECRET, GOSSAMER_API_KEY, GOSSAMER_HOOK_SECRET } = process.env;
const { SOCKET_URL = 'http://127.0.0.1:3000', PORT = '8000' } = process.env;
if (!GOSSAMER_AUTH_SECRET || !GOSSAMER_API_KEY || !GOSSAMER_HOOK_SECRET) throw new Error('set the three secrets: see README.md');
const webhook = new Webhook(GOSSAMER_HOOK_SECRET);

/** @type {(value: unknown, lengthMax: number) => boolean} */
const isText = (value, lengthMax) => typeof value === 'string' && value.trim() !== '' && [...value].length <= lengthMax;

/** @type {(code: string, message: string) => object} */
const refusal = (code, message) => ({ error: { code, message } });

/**
 * Sends an event to all sockets of a user, on any node.
 * @param {string} user
 * @param {string} event
 * @param {object} value
 */
async function emitToUser(user, event, value) {
  const response = await fetch(`${SOCKET_URL}/api/v1/emit`, {
    method: 'POST',
    headers: { authorization: `Bearer ${GOSSAMER_API_KEY}`, 'content-type': 'application/json' },
    body: JSON.stringify({ to: [`user:${user}`], event, args: [value] }),
    signal: AbortSignal.timeout(10_000),
  });
  const answer = await response.text();
  if (!response.ok) throw new Error(`gossamer answered ${response.status}: ${answer}`);
}

const app = express();
app.use(express.static(fileURLToPath(new URL('web', import.meta.url))));

app.post('/token', express.json(), async (request, response) => {
  // Demo login: anyone can claim any name. A real backend takes the user from its session.
  const user = request.body?.name;
  if (!isText(user, 24)) return response.status(400).json(refusal('bad_name', 'A name has 1 to 24 characters.'));
  const token = await new SignJWT({ sub: user, rooms: ['online'] })
    .setProtectedHeader({ alg: 'HS256' })
    .setIssuedAt()
    .setExpirationTime('5m')
    .sign(Buffer.from(GOSSAMER_AUTH_SECRET));
  return response.json({ token, url: SOCKET_URL });
});

// The signature covers the bytes of the body, so no JSON parser may run first.
app.post('/hooks', express.raw({ type: 'application/json', limit: '2mb' }), async (request, response) => {
  try {
    webhook.verify(request.body, /** @type {Record<string, string>} */ (request.headers));
  } catch {
    return response.sendStatus(401);
  }
  const hook = JSON.parse(request.body);
  if (hook.event !== 'notify') return response.json(refusal('unknown_event', 'The only event is notify.'));

  // The arguments are the client's. The sender is not: gossamer took it from the token.
  const { to, text } = hook.args[0] ?? {};
  if (!isText(to, 24) || !isText(text, 500)) {
    return response.json(refusal('bad_arguments', 'Give a user and a text of 1 to 500 characters.'));
  }
  await emitToUser(to, 'notification', { from: hook.socket.user, text });
  return response.json({ ack: [{ ok: true }] });
});

app.listen(Number(PORT), '127.0.0.1', (error) => {
  if (error) throw error;
  console.log(`listening http://127.0.0.1:${PORT}`);
});
