// Seeded arguments of events, as JSON text that JSON.stringify would never write: with white space, escapes, duplicate keys and
// objects that resemble the placeholders of binary data. SEED selects other samples, and SAMPLES sets their number.
const seed = Number(process.env.SEED ?? 1);
const count = Number(process.env.SAMPLES ?? 24);

const spaces = ['', '', '', ' ', '\r\n', '\n\t', '\t ', '\t', '\t', '\t\t', '\t\t', '\t\t\t', '\t\t\t\t', '\t\t\t\t\t'];
const words = ['null', 'null', 'null', 'true', 'false', '0', '-7', '1.0', '25e-1', '1E3', '4294967296'];
const date = '2026-11-22T21:00:00.000Z';
const placeholder = '{"_placeholder":true,"num":0}';
const texts = ['', date, date, placeholder, 'NaN', '\t\t', '\u001e42["x"]', '\\', '"]', '\0', 'é\u2028\u{1F600}'];
const keys = ['a', 'a', '', 'num', '_number', 'toJSON', 'constructor', 'length', '"_placeholder', '__placeholder'];

/** Each of these is part of every run, whatever the seed. */
const fixed = [
  `[null\t,null\t\t,null\t\t\t,null\t\t\t\t,null\t\t\t\t\t,"${date}"\t]`,
  '{"_placeholder"\t\t:true,"num":9}',
  '{"\\u005fplaceholder"\t\t:true,"num":0}',
  '{"_placeholder":true,"num":0,"num"\t\t:9}',
  '{"_placeholder":true,"num":0,"_placeholder"\t\t:false}',
  '{"_placeholder":1,"num":9}',
  `{"_placeholder":${placeholder},"num":9}`,
  '{"hasOwnProperty":1}',
];

class Writer {
  #state = seed;
  #texts;
  #keys;
  attachments = [];
  hasLookAlike = false;

  constructor(msgpack) {
    // msgpack has no unpaired surrogates, and notepack.io takes the member `__proto__` for the prototype.
    this.#texts = msgpack ? texts : [...texts, '\ud800', 'a\udfff'];
    this.#keys = msgpack ? keys : [...keys, '__proto__'];
  }

  below(bound) {
    this.#state = (Math.imul(this.#state, 1664525) + 1013904223) >>> 0;
    return Math.floor((this.#state / 2 ** 32) * bound);
  }

  pick(list) {
    return list[this.below(list.length)];
  }

  spaced(text) {
    return this.pick(spaces) + text + this.pick(spaces);
  }

  string(text) {
    const escaped = (point) => point.replace(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
    return `"${[...text].map((point) => (this.below(12) === 0 ? escaped(point) : JSON.stringify(point).slice(1, -1))).join('')}"`;
  }

  object(members) {
    if (this.below(2) === 0) members.reverse();
    return `{${members.map(([key, value]) => `${this.spaced(this.string(key))}:${this.spaced(value)}`)}}`;
  }

  placeholder() {
    return this.object([['_placeholder', 'true'], ['num', this.below(this.attachments.length) + this.pick(['', '.0', 'e0'])]]);
  }

  lookAlike(depth) {
    this.hasLookAlike = true;
    const flag = () => ['_placeholder', this.pick(['true', 'true', 'false', 'null', '1', '"true"', this.value(depth)])];
    const num = () => ['num', this.pick(['0', '0', '9', '-1', '0.5', '"0"', '"length"', this.value(depth)])];
    const other = () => [this.pick(['a', 'hasOwnProperty']), this.value(depth)];
    return this.object([flag(), ...Array.from({ length: this.below(3) }, () => this.pick([num, num, flag, other])())]);
  }

  value(depth) {
    const some = (make) => Array.from({ length: this.below(4) }, make);
    switch (this.below(depth === 0 ? 3 : 8)) {
      case 0: return this.pick(words);
      case 1: return this.string(this.pick(this.#texts));
      case 2: return this.attachments.length > 0 ? this.placeholder() : 'null';
      case 3: return this.lookAlike(depth - 1);
      case 4:
      case 5: return `[${some(() => this.spaced(this.value(depth - 1)))}]`;
      default: return this.object(some(() => [this.pick(this.#keys), this.value(depth - 1)]));
    }
  }
}

const isContainer = (value) => typeof value === 'object' && value !== null && !Buffer.isBuffer(value);

/** Replaces the placeholders that name an attachment. */
function withBinaries(value, attachments) {
  if (!isContainer(value)) return value;
  if (Array.isArray(value)) return value.map((item) => withBinaries(item, attachments));
  if (value._placeholder === true && typeof value.num === 'number' && attachments[value.num]) return attachments[value.num];
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, withBinaries(item, attachments)]));
}

/**
 * True if some client cannot read the value from a binary packet of the default parser. python-socketio takes any truthy
 * `_placeholder` beside a `num` for a placeholder, and client 3 calls `hasOwnProperty` on each object.
 */
function isUnreadable(value) {
  if (!isContainer(value)) return false;
  if (value._placeholder === true || (value._placeholder && 'num' in value)) return true;
  return Object.hasOwn(value, 'hasOwnProperty') || Object.values(value).some(isUnreadable);
}

/**
 * Returns the samples. `text` has the arguments without brackets, and `values` is what they mean with the `attachments`.
 * `mayBeRefused` and `mustBeRefused` apply to receivers with the default parser. `label` is for the messages of assertions.
 */
export function samples({ binary = false, msgpack = false } = {}) {
  const writer = new Writer(msgpack);
  return Array.from({ length: fixed.length + count }, (_, index) => {
    const attachments = Array.from({ length: binary ? writer.pick([1, 1, 2, 3]) : 0 }, (_, num) => Buffer.from([num, 30, 255]));
    Object.assign(writer, { attachments, hasLookAlike: index > 0 && index < fixed.length });
    const items = index < fixed.length ? [fixed[index]] : [writer.value(3), writer.value(1)];
    if (binary) items.push(index < fixed.length ? placeholder : writer.placeholder());
    const text = items.map((item) => writer.spaced(item)).join();
    const values = withBinaries(JSON.parse(`[${text}]`), attachments);
    return {
      text,
      attachments,
      values,
      mayBeRefused: binary && writer.hasLookAlike,
      mustBeRefused: binary && isUnreadable(values),
      label: `seed ${seed}, sample ${index}: ${JSON.stringify(text)}`,
    };
  });
}
