// For `node --import`: lets examples/backend/server.mjs use the packages of tests/clients.
import { register } from 'node:module';

const parentURL = new URL('../clients/', import.meta.url).href;
const hooks = `export const resolve = (name, context, next) =>
  next(name, ['express', 'jose', 'standardwebhooks'].includes(name) ? { ...context, parentURL: ${JSON.stringify(parentURL)} }
    : context);`;
register(`data:text/javascript,${encodeURIComponent(hooks)}`);
