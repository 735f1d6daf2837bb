// Compares the link's messages with the C++ headers: their numbers, and the order, types and names of their fields.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { it } from 'node:test';
import { Reader, Writer, lengthBytes } from '../lib/child/fields.cjs';
import { read } from '../lib/child/from_child.cjs';
import messages from '../lib/child/messages.cjs';
import { ToChild, encodeUpgrade } from '../lib/child/to_child.cjs';
import { flag, property } from './property.mjs';

const seedCount = 20;
const code = ['gateway/program/npm_child/link_messages.hpp', 'actors/ports/include/gossamer/session.hpp',
  'runtime/affinity/key_messages.hpp']
  .map((name) => fs.readFileSync(new URL(`../../../${name}`, import.meta.url), 'utf8')).join('').replace(/\/\/.*/g, '');
const namesIn = (pattern) => new RegExp(pattern, 's').exec(code)[1].match(/\w+/g);
const variant = (name) => namesIn(`namespace ${name} {.*?std::variant<(.*?)>`);
const enumerators = (name) => namesIn(`enum class ${name} .*?{(.*?)}`);
const camelCase = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
const aliases = Object.fromEntries([...code.matchAll(/using (\w+) = (.*);/g)].map(([, name, type]) => [name, type]));

/** Returns the names and types of a struct's fields, in the order in which its function `fields` visits them. */
function fieldsOf(type) {
  const [name, namespace] = type.split('::').reverse();
  const scope = namespace ? code.slice(code.indexOf(`${namespace} {`)) : code;
  const [, members, visits] = new RegExp(`struct ${name} {(.*?)friend void fields(.*?)\n};`, 's').exec(scope);
  return [...visits.matchAll(/self\.(\w+)/g)]
    .map(([, field]) => [camelCase(field), new RegExp(`(\\S+) ${field}\\b`).exec(members)[1]]);
}

/** Writes a random value of a C++ type, and returns it in the form that the package uses. */
function sample(type, context) {
  const { random, writer, isToChild } = context;
  const written = (method, value) => writer[method](value) && value;
  const itemType = /^std::vector<(.*)>$/.exec(aliases[type] ?? type)?.[1];
  if (itemType) return Array.from({ length: written('number', random.between(0, 2)) }, () => sample(itemType, context));
  // A function that writes a flag as a number would write the 2.
  if (type === 'bool') return written('flag', flag(random) && (isToChild ? 2 : true));
  if (/^std::string(_view)?$/.test(type)) return written('text', `4text ${random.between(0, 999)}`);
  const isNumber = /^std::uint\d+_t$/.test(type) || code.includes(`enum class ${type.split('::').at(-1)} `);
  if (isNumber) return written('number', random.between(2, 255));
  const { content, packet, ...value } = Object.fromEntries(fieldsOf(type)
    .map(([name, fieldType]) => [name, sample(fieldType, context)]));
  if (type === 'frame_view') return value.isBinary ? Buffer.from(value.data) : value.data;
  // The package spreads these two structs, and its writer adds the `4` of a text frame.
  if (type !== 'encoded_packet') return { ...value, ...content, ...packet };
  const frames = value.frames.map((frame) => (isToChild ? frame.slice(1) : frame));
  return { frames, flags: { volatile: value.isVolatile, compress: value.compress } };
}

/** C++ has one type for texts and bytes, so this turns a Buffer into a text where the expected value has a text. */
function withTexts(value, expected) {
  if (Buffer.isBuffer(value)) return typeof expected === 'string' ? String(value) : value;
  if (typeof value === 'object') for (const key of Object.keys(value)) value[key] = withTexts(value[key], expected?.[key]);
  return value;
}

for (const [kind, name] of variant('from_app').entries()) {
  property(`${name} is written as the child reads it`, (random) => {
    const [expected, actual] = [new Writer(64).number(kind), new Writer(64)];
    const fields = sample(`from_app::${name}`, { random, writer: expected, isToChild: true });
    const write = ToChild.prototype[camelCase(name)];
    assert.deepEqual(/\((.*?)\)/s.exec(write)[1].match(/\w+/g) ?? [], Object.keys(fields));
    write.apply(new ToChild((writtenKind) => actual.number(writtenKind)), Object.values(fields));
    assert.deepEqual(actual.take(), expected.take());
  }, seedCount);
}

for (const name of variant('to_app')) {
  property(`${name} is read as the child writes it`, (random) => {
    const writer = new Writer(64);
    const fields = sample(`to_app::${name}`, { random, writer, isToChild: false });
    const batch = writer.take();
    const reader = new Reader(batch, lengthBytes, batch.length);
    assert.deepEqual(withTexts(read[camelCase(name)](reader), fields), fields);
    assert.equal(reader.offset, reader.end);
  }, seedCount);
}

property('passed_upgrade is written as the child reads it', (random) => {
  const writer = new Writer(64);
  const fields = sample('passed_upgrade', { random, writer, isToChild: true });
  assert.deepEqual(encodeUpgrade(fields), writer.take().subarray(lengthBytes));
});

it('the numbers and the version are those of the C++ headers', () => {
  const numbered = (names) => Object.fromEntries(names.map((name, i) => [camelCase(name), i]));
  assert.deepEqual(messages.toChild, numbered(variant('from_app')));
  assert.deepEqual(messages.fromChild, numbered(variant('to_app')));
  assert.deepEqual(messages.commandKinds, numbered(enumerators('command_kind')));
  assert.deepEqual(messages.emitterKinds, numbered(enumerators('emitter_kind')));
  assert.deepEqual(messages.tcpOptions, numbered(enumerators('tcp_option')));
  assert.deepEqual(messages.queryKinds, numbered(enumerators('query_kind')));
  assert.deepEqual(messages.lookupModes, numbered(enumerators('lookup_mode')));
  assert.deepEqual(messages.lookupResults, numbered(enumerators('lookup_result')));
  assert.deepEqual(messages.routeActions, numbered(enumerators('route_action')));
  assert.deepEqual(messages.keyEvents, numbered(enumerators('key_event').map((name) => name.replace('_refusal', ''))));
  assert.deepEqual(messages.reasons, enumerators('disconnect_reason').map((name) => name.replaceAll('_', ' ')));
  assert.deepEqual([messages.linkVersion], namesIn('link_version = "(.*?)"'));
});
