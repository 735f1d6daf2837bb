// The routes of route_server.cpp in Express, without the ETag that it would compute for each answer.
import { createRequire } from 'node:module';

const express = createRequire(new URL('../../clients/', import.meta.url))('express');

const users = express.Router();
users.use((request, response, next) => {
  response.locals.tenant = 'acme';
  next();
});
for (let i = 1; i < Number(process.env.ROUTES); i++) {
  users.get(`/other${i}/:id`, (request, response) => response.status(204).end());
}
users.get('/by-id/:id', (request, response) => {
  response.json({ id: Number(request.params.id), name: 'ada', tenant: response.locals.tenant });
});

const api = express.Router();
api.use((request, response, next) => (request.headers.authorization === 'Bearer secret' ? next() : response.status(401).end()));
api.use('/users', users);

const app = express().disable('etag').disable('x-powered-by');
app.use((request, response, next) => {
  response.setHeader('X-Service', 'bench');
  next();
});
app.use('/api', api);
app.listen(Number(process.env.PORT), '127.0.0.1', () => console.log('READY'));
