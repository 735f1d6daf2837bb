// The format of the link's batches and fields.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { BatchSplitter, ByteQueue, Reader, Writer, lengthBytes } from '../lib/child/fields.cjs';
import { bytes, flag, number, property, size, some, text } from './property.mjs';

const plainField = (make, writes, reads = writes) =>
  ({ make, write: (writer, value) => writer[writes](value), read: (reader) => reader[reads]() });
const fields = [
  plainField(number, 'number'), plainField(flag, 'flag'), plainField(text, 'text'), plainField(bytes, 'text', 'bytes'),
  plainField((random) => some(random, 3, text), 'texts'),
  {
    make: (random) => [flag(random), flag(random), some(random, 3, () => random.pick([text, bytes])(random))],
    write: (writer, [volatile, compress, frames]) => writer.packet(frames, { volatile, compress }),
    read: (reader) => [reader.flag(), reader.flag(),
      reader.list(() => reader.bytes()).map((frame) => (frame[0] === 0x34 ? frame.toString('utf8', 1) : frame.subarray(1)))],
  },
];

/** Gives the stream to a splitter in random chunks, and overwrites each chunk after its use. */
function split(random, stream, visit) {
  const splitter = new BatchSplitter();
  for (let at = 0; at < stream.length;) {
    const chunk = Buffer.from(stream.subarray(at, (at += 1 + size(random))));
    splitter.add(chunk, visit);
    chunk.fill(0xff);
  }
}

property('fields survive any split of their batches', (random) => {
  const writer = new Writer(random.pick([lengthBytes, 50, 65_536]));
  const shapes = some(random, 6, () => some(random, 5, () => random.pick(fields)));
  const written = shapes.map((shape) => shape.map(({ make }) => make(random)));
  const batches = shapes.map((shape, batch) => {
    shape.forEach(({ write }, i) => write(writer, written[batch][i]));
    return Buffer.from(writer.take());
  });
  const found = [];
  split(random, Buffer.concat(batches), (reader) => {
    found.push(shapes[found.length].map(({ read }) => read(reader)));
    assert.equal(reader.offset, reader.end);
  });
  assert.deepEqual(found, written);
});

property('a queue keeps copies of its bytes in order, also when it reuses its memory', (random) => {
  const queue = new ByteQueue();
  let expected = Buffer.alloc(0);
  for (let step = 0; step < 30; step++) {
    const added = bytes(random);
    expected = Buffer.concat([expected, added]);
    queue.add(added);
    added.fill(0xff);
    const droppedBytes = random.pick([0, expected.length, random.between(0, expected.length)]);
    queue.drop(droppedBytes);
    expected = expected.subarray(droppedBytes);
    assert.deepEqual(queue.bytes, expected);
  }
});

property('a truncated field throws, although the buffer goes on', (random) => {
  const { make, write, read } = random.pick(fields);
  const batch = write(new Writer(64), make(random)).take();
  for (const end of [batch.length - 1, random.between(lengthBytes, batch.length - 1)]) {
    assert.throws(() => read(new Reader(batch, lengthBytes, end)), RangeError);
  }
});

property('garbage throws or is read within its batch', (random) => {
  const garbage = Buffer.concat([Buffer.alloc(random.pick([0, 0, 9, 200]), random.pick([0x80, 0xff])), bytes(random)]);
  const length = Buffer.alloc(lengthBytes);
  length.writeUInt32BE(random.between(0, garbage.length));
  let visits = 0;
  split(random, Buffer.concat([length, garbage]), (reader) => {
    visits++;
    assert.throws(() => {
      for (let left = garbage.length; left >= 0; left--) {
        const { offset } = reader;
        random.pick(fields).read(reader);
        assert.ok(offset < reader.offset && reader.offset <= reader.end);
      }
    }, { name: 'RangeError', message: 'a field is longer than its batch' });
  });
  assert.ok(visits > 0);
});

it('a batch has these bytes', () => {
  const frames = ['2', new DataView(Uint8Array.of(1, 2, 3).buffer, 1, 1), Uint8Array.of(9).buffer];
  const batch = new Writer(8).number(300).texts(['ä']).packet(frames, {}).take();
  assert.equal(batch.toString('hex'), '00000012 ac02 0102c3a4 00 01 03 023432 026202 026209'.replaceAll(' ', ''));
});
