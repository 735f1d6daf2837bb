// Packs the result of the rule `save`. A method `toJSON` is often meant for clients and hides their opponents' cards, so the
// first property that such a method drops causes a warning.
'use strict';
const { types } = require('node:util');
const v8 = require('node:v8');
const { Copier, isResource } = require('../../base/values.cjs');
const { warn } = require('../../base/warnings.cjs');

const advice = {
  save: ['restore', 'the result of save. Let save return plain data'],
  keepData: ['a moved socket', 'socket.data. Keep plain data there'],
};
const warnedRules = new Set();

/** @type {(value: any) => any} numbers the items of maps and sets, whose order a copy keeps */
const propertiesOf = (value) => (types.isMap(value) || types.isSet(value) ? [...value.values()] : value);
/** @type {(value: unknown) => boolean} */
const isData = (value) => !['undefined', 'function', 'symbol'].includes(typeof value) && !isResource(value);

/** @type {(state: unknown, stateCopy: unknown) => string | undefined} the path of the first property that the copy lacks */
function findLostProperty(state, stateCopy) {
  const pairs = new Map([[state, { copy: stateCopy, path: 'value' }]]);
  for (const [value, { copy, path }] of pairs) {
    // `toJSON` may give a map or a set any other form, whose items cannot be matched with the original ones.
    const isConverted = types.isMap(value) !== types.isMap(copy) || types.isSet(value) !== types.isSet(copy);
    if (value === copy || isConverted || ArrayBuffer.isView(value) || types.isBoxedPrimitive(value)) continue;
    const copiedProperties = propertiesOf(copy);
    for (const [name, item] of Object.entries(propertiesOf(value)).filter(([, candidate]) => isData(candidate))) {
      const itemCopy = copiedProperties?.[name];
      if (itemCopy === undefined) return `${path}.${name}`;
      if (Object(item) === item && !pairs.has(item)) pairs.set(item, { copy: itemCopy, path: `${path}.${name}` });
    }
  }
  return undefined;
}

/** @type {(state: unknown, bytesMax: number, rule?: keyof typeof advice) => Buffer} */
function packState(state, bytesMax, rule = 'save') {
  const copier = new Copier(bytesMax, Infinity);
  const copy = copier.copy(state);
  const path = copier.hasCalledToJson && !warnedRules.has(rule) && findLostProperty(state, copy);
  if (path) {
    warnedRules.add(rule);
    const [receiver, source] = advice[rule];
    warn('property_not_saved',
      `${receiver} does not get ${JSON.stringify(path)}, because a method toJSON leaves it out of ${source}`);
  }
  return v8.serialize(copy);
}

module.exports = { findLostProperty, packState };
