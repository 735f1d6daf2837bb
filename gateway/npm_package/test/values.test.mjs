// The names of rooms and namespaces, and the copies of values.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import v8 from 'node:v8';
import { packPlain } from '../lib/base/plain_values.cjs';
import {
  Copier, nameOfNamespace, nameOfRoom, pack, packArguments, roomOfName, unpack, unpackArguments,
} from '../lib/base/values.cjs';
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

function plainValue(random, depth, earlier = []) {
  const items = () => some(random, 4, () => plainValue(random, depth - 1, earlier));
  const keyOf = () => random.pick(['a', '0', '4294967295', '__proto__', 'toJSON', oddText(random), text(random)]);
  const leaves = [number, text, oddText, flag, () => null, () => undefined, () => Symbol('a'), () => () => {},
    () => `${'ä'.repeat(random.between(40, 200))}${oddText(random)}`, () => new Date(size(random)), () => earlier.at(-1),
    () => random.pick([-0, -1, 0.5, NaN, -Infinity, 2 ** 30, 2 ** 31 - 1, 2 ** 31, -(2 ** 31), -(2 ** 31) - 1])];
  const containers = [items, () => Object.fromEntries(items().map((item) => [keyOf(), item]).filter(([key, item]) =>
    key !== 'toJSON' || typeof item !== 'function'))];
  earlier.push(random.pick(depth > 0 ? containers : leaves)(random));
  return earlier.at(-1);
}

// Release 0.8 packs the copy, and unpacks by `v8.deserialize`.
property('V8 reads a plain value as it reads its own serialisation of the copy', (random) => {
  const value = plainValue(random, random.between(0, 3));
  assert.deepEqual(v8.deserialize(packPlain(value)), v8.deserialize(v8.serialize(new Copier(Infinity).copy(value))));
});

it('a plain value keeps its shared objects and cycles', () => {
  const [date, list] = [new Date(), []];
  list.push(date, { list }, date, Object.create(null));
  const copy = v8.deserialize(packPlain([list, list[3]]));
  assert.ok(copy[0][0] === copy[0][2] && copy[0][1].list === copy[0] && copy[1] === copy[0][3]);
});

it('values around the size limit of plain values survive', () => {
  for (let length = (1 << 20) - 40; length <= 1 << 20; length++) {
    const value = ['x'.repeat(length), 0.5, '€', { a: 1 }];
    assert.deepEqual(unpack(pack(value)), value);
  }
});

it('a packed value is not changed by a later one, by one that its getter packs, or by one that throws', () => {
  const first = pack({ before: 1, get inner() { return unpack(pack(['inner'])); }, after: 2 });
  assert.throws(() => pack({ get broken() { throw new RangeError('broken'); } }), RangeError);
  assert.deepEqual(unpack(packPlain('later')), 'later');
  assert.deepEqual(unpack(first), { before: 1, inner: ['inner'], after: 2 });
});
