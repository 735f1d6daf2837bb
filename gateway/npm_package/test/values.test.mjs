// The names of rooms and namespaces, and the copies of values.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { nameOfNamespace, nameOfRoom, pack, packArguments, roomOfName, unpack, unpackArguments } from '../lib/base/values.cjs';
import { bytes, flag, number, property, size, some, text } from './property.mjs';

const overLink = (name) => Buffer.from(name).toString();
const oddText = (random) =>
  some(random, 3, () => random.pick(['\0', '7', 'n', '"', ',', '/', 'null', '\ud800', '\udc00', '\ufffd'])).join('');

property('a room is found again by its name', (random) => {
  for (const room of [...some(random, 9, oddText), number(random), -number(random) - 0.5, BigInt(number(random)), null, true]) {
    assert.equal(roomOfName(overLink(nameOfRoom(room))), room);
  }
});

it('other rooms have short names that differ, and stand-ins with the same names', () => {
  const long = 'x'.repeat(9000);
  const rooms = [{}, {}, '[object Object]', undefined, 'undefined', NaN, Infinity, long, `${long}\ud800`, `${long}\ufffd`];
  const names = rooms.map(nameOfRoom).map(overLink);
  assert.equal(new Set(names).size, rooms.length);
  assert.ok(names.every((name) => name.length < 100));
  assert.deepEqual(rooms.map(nameOfRoom), names);
  assert.deepEqual(names.map(roomOfName).map(nameOfRoom), names);
});

property('no two namespaces of any servers share a name', (random) => {
  const base = `/${oddText(random)}${text(random)}`;
  const servers = ['', '/admin#1', '/admin#2'];
  const namespaces = new Set([base, `${base}\ud800`, `${base}\ufffd`, ...servers.map((one) => nameOfNamespace(one, base))]);
  const names = servers.flatMap((server) => [...namespaces].map((namespace) => overLink(nameOfNamespace(server, namespace))));
  assert.equal(new Set(names).size, names.length);
  assert.ok(names.every((name) => name.startsWith('/') && name.length < 128));
});

function anyValue(random, depth) {
  const items = () => some(random, 4, () => anyValue(random, depth - 1));
  const entries = () => items().map((item) => [random.pick(['a', 'b', '0', '__proto__', 'toJSON']), item]);
  const leaves = [number, oddText, bytes, flag, () => null, () => undefined, () => 7n, () => new Date(size(random))];
  const containers = [items, () => new Set(items()), () => new Map(entries()), () => Object.fromEntries(entries())];
  return random.pick(depth > 0 ? containers : leaves)(random);
}

property('a value survives pack and unpack', (random) => {
  const value = anyValue(random, random.between(0, 3));
  assert.deepEqual(unpack(pack(value)), value);
});

property('the arguments of an ack survive, and the first one leads', (random) => {
  const args = some(random, 4, () => anyValue(random, random.between(0, 2)));
  assert.deepEqual(unpackArguments(packArguments(args)), args);
  assert.deepEqual(unpack(packArguments(args)), args[0]);
});

it('pack keeps cycles, calls toJSON, drops functions and cuts deep values', () => {
  const value = { url: new URL('http://localhost/'), method() {}, list: [Symbol('a'), () => {}] };
  value.self = value;
  const copy = unpack(pack(value));
  assert.deepEqual(copy, { url: 'http://localhost/', list: [undefined, undefined], self: copy });
  assert.equal(copy.self, copy);
  const deep = Array.from({ length: 50_000 }).reduce((inner) => [inner], 'bottom');
  assert.deepEqual(unpack(pack(['top', deep])).flat(Infinity), ['top', undefined]);
});
