// For `node --import`: lets a program outside of this folder use its socket.io, and end on SIGTERM with exit code 0.
import { registerHooks } from 'node:module';

registerHooks({
  resolve: (name, context, next) => next(name, name === 'socket.io' ? { ...context, parentURL: import.meta.url } : context),
});
process.once('SIGTERM', () => process.exit(0));
