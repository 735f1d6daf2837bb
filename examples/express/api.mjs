// A sub-application with its own settings and middleware.
import express from 'express';
import { userOf } from './login.mjs';

/** @param {import('socket.io').Server} io */
export function apiApp(io) {
  const api = express();
  api.set('json spaces', 2);
  api.use((request, response, next) => {
    if (userOf(request)) next();
    else response.status(401).json({ error: 'login required' });
  });

  // A variable would know only the users of this worker. fetchSockets() asks all workers.
  api.get('/online', async (_request, response) => {
    const sockets = await io.fetchSockets();
    response.json([...new Set(sockets.map((socket) => socket.data.user))].sort());
  });

  return api;
}
