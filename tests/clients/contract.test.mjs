// The contract that a program writes for its clients: TypeScript accepts a client that keeps to it and refuses others, and the AsyncAPI
// document is one. TRADING_CONTRACT_BIN is the program.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { after, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import asyncapi from '@asyncapi/specs';
import Ajv from 'ajv';
import addFormats from 'ajv-formats';

const printed = (...flags) => execFileSync(process.env.TRADING_CONTRACT_BIN, flags, { encoding: 'utf8' });
const here = path.dirname(fileURLToPath(import.meta.url));
const folder = fs.mkdtempSync(path.join(here, 'node_modules/.contract-')); // where the client's types are found
after(() => fs.rmSync(folder, { recursive: true }));

/** The compiler's complaints about a client with this body. */
function complaints(body) {
  const file = path.join(folder, 'client.ts');
  fs.writeFileSync(path.join(folder, 'contract.ts'), printed());
  fs.writeFileSync(file, `import { io, type Socket } from 'socket.io-client';
import type { ClientToServerEvents, ServerToClientEvents } from './contract.js';
const socket: Socket<ServerToClientEvents, ClientToServerEvents> = io();
${body}
`);
  const { status, stdout, stderr } = spawnSync(path.join(here, 'node_modules/.bin/tsc'),
    ['--strict', '--noEmit', '--skipLibCheck', '--module', 'nodenext', '--target', 'es2022', '--pretty', 'false', file], { encoding: 'utf8' });
  const found = stdout.split(/\n(?! )/).filter(Boolean);
  assert.equal(status === 0, found.length === 0, stderr);
  return found;
}

describe('the contract of a program', () => {
  it('suits a client that keeps to it', () => {
    assert.deepEqual(complaints(`
      socket.on('traded', ({ symbol, price }) => console.log(symbol.toUpperCase(), price.toFixed(2)));
      socket.on('confirm', (order, done) => done(order.quantity < 5));
      socket.emit('place', { symbol: 'ACME', side: 'buy', price: 1, quantity: 2 }, (answer) => {
        if ('error' in answer) console.log(answer.error.code);
        else console.log(answer.filled + answer.open);
      });
      const open = await socket.emitWithAck('watch', 'ACME');
      if (!('error' in open)) console.log(open.bids[0].price);
      export {};`), []);
  });
  for (const [what, code, complaint] of [
    ['a member of another type', "socket.emit('place', { symbol: 'ACME', side: 'buy', price: '1', quantity: 2 }, () => {});", /not assignable to type 'number'/],
    ['a missing member', "socket.emit('place', { symbol: 'ACME' }, () => {});", /missing the following properties/],
    ['an unknown event', "socket.on('sold', () => {});", /not assignable/],
    ['an answer of another type', "socket.on('confirm', (order, done) => done('yes'));", /not assignable to parameter of type 'boolean'/],
  ]) {
    it(`refuses ${what}`, () => {
      const found = complaints(code);
      assert.ok(found.some((one) => complaint.test(one)), found.join('\n'));
    });
  }
  it('is an AsyncAPI document', () => {
    const document = JSON.parse(printed('--asyncapi'));
    const ajv = new Ajv({ strict: false, allErrors: true });
    addFormats(ajv);
    const holds = ajv.compile(asyncapi.schemasWithoutId['3.0.0']);
    assert.ok(holds(document), JSON.stringify(holds.errors?.slice(0, 5), null, 1));
    // The schemas describe what clients really send.
    const order = ajv.compile({ ...document.components.schemas.Order, components: document.components });
    assert.ok(order({ symbol: 'ACME', side: 'buy', price: 1, quantity: 2 }));
    assert.ok(!order({ symbol: 'ACME', side: 'buy', price: 1.5, quantity: 2 }));
    assert.deepEqual(Object.keys(document.operations).sort(),
      ['receive-cancel', 'receive-place', 'receive-watch', 'send-confirm', 'send-filled', 'send-traded']);
  });
});
