// Notices when the application wraps a method through which Socket.IO sends its packets.
//
// Such a filter must see every packet, so the sessions that it covers are tapped; see connection.cjs. An assignment is noticed at
// once. `Object.defineProperty` calls no setter, so `checkClasses` looks for it when a socket connects, and each second.
'use strict';

/** @type {(() => boolean)[]} each says whether a method of a class is no longer the known one */
const classChecks = [];
/** @type {Set<() => void>} */
const listeners = new Set();
let hasClassFilter = false;

function noteClassFilter() {
  if (hasClassFilter) return;
  hasClassFilter = true;
  for (const listener of listeners) listener();
}

/** @returns {boolean} true if a filter covers all sessions */
function checkClasses() {
  if (classChecks.some((hasChanged) => hasChanged())) noteClassFilter();
  return hasClassFilter;
}

/**
 * False for a wrapper, because the text of a method that is written in its class begins with its name.
 * @type {(prototype: any, name: string) => boolean}
 */
const isOwnMethod = (prototype, name) => Function.prototype.toString.call(prototype[name]).startsWith(`${name}(`);

/**
 * Watches a method of a class, and the same method of its objects.
 * @param {any} prototype
 * @param {string} name
 * @param {(owner: any) => void} onFilter gets the object on which the application has replaced the method
 * @param {(method: Function) => Function} [adapt] makes the method that is stored, also of the present one
 */
function watchMethod(prototype, name, onFilter, adapt = (method) => method) {
  if (!isOwnMethod(prototype, name)) noteClassFilter();
  let method = adapt(prototype[name]);
  classChecks.push(() => prototype[name] !== method);
  Object.defineProperty(prototype, name, {
    configurable: true,
    get: () => method,
    set(filter) {
      if (this === prototype) {
        method = adapt(filter);
        noteClassFilter();
      } else {
        Object.defineProperty(this, name, { value: adapt(filter), configurable: true, enumerable: true, writable: true });
        onFilter(this);
      }
    },
  });
}

module.exports = { checkClasses, classFilterListeners: listeners, isOwnMethod, watchMethod };
