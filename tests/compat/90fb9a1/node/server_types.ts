// This uses the types of socket.io-gossamer for gaps, members and warnings, and must compile.
import { Server } from 'socket.io';
import { attach, type Gap, type Gossamer, type Member, type Warning } from 'socket.io-gossamer';

const gossamer: Gossamer = attach(new Server());
attach(new Server<{ say(text: string): void }, { said(text: string): void }>());

const causes: Gap['cause'][] = ['partition', 'unreachable', 'overflow', 'blocked_lane', 'refused', 'restart', 'redis'];
const states: Member['state'][] = ['up', 'suspect', 'down', 'left'];

function onGap({ cause, node, affectsClients }: Gap): [boolean, string, boolean] {
  return [causes.includes(cause), node, affectsClients];
}
gossamer.on('gap', onGap).once('gap', onGap).off('gap', onGap).on('gap', (gap) => gap.node.length);

const onWarning = (warning: Warning): [Error, string, string] => [warning, warning.code, warning.message];
gossamer.on('warning', ({ code }) => code.length).once('warning', onWarning).off('warning', onWarning);

export async function inspect(): Promise<[string, string, boolean][]> {
  const members: Member[] = await gossamer.members();
  const metrics: string = await gossamer.metrics();
  const synced: Promise<void> = gossamer.synced();
  await synced;
  return members.map(({ name, address, state }) => [name + metrics, address, states.includes(state)]);
}

// @ts-expect-error A text is no server. This line also fails if the types have become `any`.
attach('io');
