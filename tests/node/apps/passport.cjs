// An ordinary application whose sockets share the login of express-session and passport.
'use strict';
const express = require('express');
const session = require('express-session');
const passport = require('passport');
const LocalStrategy = require('passport-local');
const { Server } = require('socket.io');

passport.use(new LocalStrategy((name, password, done) => done(null, password === 'right' && { name })));
passport.serializeUser((user, done) => done(null, user.name));
passport.deserializeUser((name, done) => done(null, { name }));
const login = [session({ secret: 'only for tests', resave: false, saveUninitialized: false }), passport.session()];

const app = express().use(login, express.urlencoded());
const server = app.listen(0, '127.0.0.1', () => console.log(`listening http://127.0.0.1:${server.address().port}`));
const io = new Server(server);

app.post('/login', passport.authenticate('local'), (request, response) => response.end());
app.get('/note', (request, response) => response.send(request.session.note));
app.post('/logout', (request, response) => {
  io.in(request.session.id).disconnectSockets();
  request.session.destroy(() => response.end());
});

function requireUser(request, response, next) {
  if (request.user) return next();
  response.writeHead(401);
  return response.end();
}
for (const step of [...login, requireUser]) {
  io.engine.use((request, response, next) => (request._query.sid ? next() : step(request, response, next)));
}
io.on('connection', (socket) => {
  const { request } = socket;
  socket.join(request.session.id);
  socket.on('note', (text, ack) => request.session.reload(() => {
    request.session.note = `${request.user.name}: ${text}`;
    request.session.save(() => ack());
  }));
});
