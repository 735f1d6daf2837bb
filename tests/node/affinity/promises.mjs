// What `http.Server` promises about a connection. connections.test.mjs runs each row in several places.
//
// `prepare` and `serve` run in the server's process, so they can use only their argument. `serve` handles the request. `client`
// gets a raw connection, and asserts what both sides see.
import assert from 'node:assert/strict';
import { stalled } from './lib.mjs';

const chunked = 'Transfer-Encoding: chunked';
const upgrade = ['Connection: Upgrade', 'Upgrade: lines'];
const length = (sizeBytes) => `Content-Length: ${sizeBytes}`;
const largeBytes = 2_000_000;

function countBody({ req, note }) {
  let sizeBytes = 0;
  req.on('data', (chunk) => { sizeBytes += chunk.length; }).on('end', () => note(sizeBytes));
}

function answerFirst({ req, res, note }) {
  let sizeBytes = 0;
  req.on('data', (chunk) => {
    sizeBytes += chunk.length;
    setImmediate(() => req.resume());
    req.pause();
  }).on('end', () => note(sizeBytes));
  res.writeHead(202).end('taken');
}

/** Makes the client of a row that sends a GET. */
const getting = (pattern, ...notes) => async (client) => {
  await client.send('GET').reads(pattern);
  await client.noted(...notes);
};
const closedAfter = (pattern) => async (client) => assert.match(await client.send('GET').closed(), pattern);

export const promises = {
  // -- events --
  'a tracker sees the connection before its request, and sees it close': {
    prepare: ({ on, connectionEvent, note }) => on(connectionEvent, (socket) => {
      socket.on('close', () => note('close')).trackedAddress = socket.remoteAddress;
    }),
    serve: ({ req, res, server }) => res.setHeader('Connection', 'close')
      .end(`${req.socket.trackedAddress} ${req.socket.server === server} ${req.socket.readyState}`),
    async client(client) {
      assert.match(await client.send('GET').closed(), /127.0.0.1 true open$/);
      await client.noted('close');
    },
  },
  'a tracker can refuse the connection': {
    prepare: ({ on, connectionEvent }) => on(connectionEvent, (socket) => socket.destroy()),
    serve: ({ res }) => res.end(),
    client: closedAfter(/^$/),
  },
  'a head that precedes its body keeps its bytes': {
    serve: ({ res }) => res.setHeader('X-Name', 'caf\xe9').write(Buffer.alloc(0)),
    client: getting(/caf.\r\n/),
  },
  'getConnections counts it': {
    serve: ({ res, server }) => server.getConnections((_, count) => res.end(`counted ${count > 0}`)),
    client: getting(/counted true/),
  },
  'a response finishes and closes, also if end() comes after the client has all bytes': {
    serve({ res, note }) {
      for (const name of ['finish', 'close']) res.on(name, () => note(name));
      res.setHeader('Content-Length', 3).write('all');
    },
    async client(client) {
      await client.send('GET').reads(/all$/);
      await client.atServer(({ res }) => res.end());
      await client.noted('finish', 'close');
    },
  },

  // -- the two directions --
  'a body arrives after its response, and the connection serves the next request': {
    serve: answerFirst,
    async client(client) {
      await client.send('PUT', [length(largeBytes)]).reads(/taken/);
      await client.write(Buffer.alloc(largeBytes)).noted(largeBytes);
      await client.send('PUT', [length(3)], 'abc').noted(largeBytes, 3);
    },
  },
  'a body arrives although its client leaves after the answer': {
    serve: answerFirst,
    async client(client) {
      await client.send('PUT', [length(largeBytes)]).reads(/taken/);
      client.socket.end(Buffer.alloc(largeBytes));
      await client.noted(largeBytes);
    },
  },
  'a small body arrives despite Connection: close and an early answer': {
    serve: answerFirst,
    client: (client) => client.send('PUT', [length(3), 'Connection: close'], 'abc').noted(3),
  },
  'a request runs although its client does not wait for the answer': {
    serve: countBody,
    async client(client) {
      client.send('POST', [length(3)], 'abc').socket.end();
      await client.noted(3);
    },
  },
  'an unread body is skipped': {
    serve: ({ req, res }) => res.end(req.method),
    client: (client) => client.send('PUT', [length(largeBytes)]).write(Buffer.alloc(largeBytes)).send('GET').reads(/PUT.*GET$/s),
  },
  'pipelined requests are answered in order': {
    serve({ req, res, state }) {
      state[req.method] = res;
      if (state.GET && state.POST) for (const method of ['POST', 'GET']) state[method].end(method);
    },
    client: (client) => client.send('GET').send('POST').reads(/GET.*POST$/s),
  },

  // -- aborts --
  'an aborted upload is an error, and never ends': {
    serve({ req, res, note }) {
      req.on('data', () => note('data')).on('end', () => note('end')).on('error', ({ code }) => note(code));
      res.on('close', () => note(res.writableEnded));
    },
    async client(client) {
      await client.send('PUT', [length(9)], 'a').noted('data');
      client.socket.destroy();
      await client.noted('data', false, 'ECONNRESET');
    },
  },
  'an upload that is aborted after its response stays incomplete': {
    serve({ req, res, note }) {
      req.resume().socket.on('close', () => note(req.complete));
      res.end('taken');
    },
    async client(client) {
      await client.send('PUT', [length(9)], 'a').reads(/taken/);
      client.socket.destroy();
      await client.noted(false);
    },
  },
  'a client that leaves a stream ends the socket, and closes the response': {
    serve({ req, res, note }) {
      req.socket.on('end', () => note('end'));
      res.on('close', () => note('close')).write('first');
    },
    async client(client) {
      await client.send('GET').reads(/first/);
      client.socket.end();
      await client.noted('end', 'close');
    },
  },
  'a download that its client aborts does not run to its end': {
    serve({ res, note }) {
      let count = 0;
      const write = () => (++count === 200 ? res.end() : res.write(Buffer.alloc(1 << 20, 'x')));
      res.on('drain', write).on('close', () => note(res.writableEnded));
      write();
    },
    async client(client) {
      client.send('POST', [length(1)], 'a').socket.once('data', () => client.socket.destroy());
      await client.noted(false);
    },
  },
  'a client that leaves aborts all its pipelined requests': {
    serve: ({ req, note }) => req.on('error', () => note('aborted')) && note('begun'),
    async client(client) {
      await client.send('GET').send('GET').noted('begun', 'begun');
      client.socket.destroy();
      await client.noted('begun', 'begun', 'aborted', 'aborted');
    },
  },
  'destroy() closes the client without an answer': { serve: ({ res }) => res.destroy(), client: closedAfter(/^$/) },
  'socket.end() closes the client without an answer': { serve: ({ req }) => req.socket.end(), client: closedAfter(/^$/) },
  'bytes that were written before destroy() arrive, but do not look complete': {
    serve: ({ res }) => res.write('half', () => res.destroy()),
    client: closedAfter(/half\r\n$/),
  },

  // -- timeouts --
  'res.setTimeout() calls its listener': {
    serve: ({ res }) => res.setTimeout(20, () => res.end('late')),
    client: getting(/late$/),
  },
  'a timeout without a listener closes the client': { serve: ({ req }) => req.setTimeout(20), client: closedAfter(/^$/) },
  "the server's timeout and its listener apply": {
    prepare({ server, on, undo }) {
      server.timeout = 600_000;
      undo(() => { server.timeout = 0; });
      on('timeout', (socket) => socket.emit('seen'));
    },
    serve({ req, res, note }) {
      note(req.socket.timeout);
      req.socket.setTimeout(20).once('seen', () => res.end('late'));
    },
    client: getting(/late$/, 600_000),
  },

  // -- the forms of HTTP --
  '102 and 103 precede the response': {
    serve({ res }) {
      res.writeProcessing();
      res.writeEarlyHints({ link: '</a.css>; rel=preload' });
      res.end('done');
    },
    client: getting(/^HTTP\/1.1 102 Processing\r\n\r\nHTTP\/1.1 103 Early Hints\r\nLink: <\/a.css>; rel=preload\r\n\r\n.*done$/s),
  },
  '100 Continue comes once': {
    serve: ({ req, res }) => req.pipe(res),
    async client(client) {
      await client.send('PUT', [length(4), 'Expect: 100-continue']).reads(/Continue/);
      await client.write('body').reads(/^HTTP\/1.1 100 Continue\r\n\r\nHTTP\/1.1 200.*body/s);
    },
  },
  'checkContinue and checkExpectation decide': {
    prepare({ on }) {
      on('checkExpectation', (_, res) => res.end('expected'));
      on('checkContinue', (_, res) => res.writeHead(413).end());
    },
    atEntrance: ({ on }) => ['checkExpectation', 'checkContinue'].forEach((name) => on(name, () => {})),
    async client(client) {
      await client.send('GET', ['Expect: much']).reads(/expected$/);
      assert.match(await client.send('PUT', [length(4), 'Expect: 100-continue']).closed(), /expectedHTTP\/1.1 413/);
    },
  },
  'trailers pass in both directions': {
    serve: ({ req, res }) => req.resume().on('end', () => {
      res.write('a');
      res.addTrailers([['X-Sum', req.trailers['x-sum']], ['X-Sum', '8']]);
      res.end();
    }),
    client: (client) => client.send('PUT', [chunked], '1\r\na\r\n0\r\nX-Sum: 7\r\n\r\n').reads(/0\r\nX-Sum: 7\r\nX-Sum: 8\r\n/),
  },
  'HTTP/1.0, a reason phrase and a missing Date stay as they are': {
    serve({ req, res }) {
      res.sendDate = false;
      res.writeHead(200, 'Fine').end(req.httpVersion);
    },
    async client(client) {
      const text = await client.write(`GET ${client.path} HTTP/1.0\r\n\r\n`).closed();
      assert.match(text, /^HTTP\/1.1 200 Fine\r\nx-pid: \d+\r\nConnection: close\r\n\r\n1.0$/);
    },
  },

  // -- upgrades --
  'an upgrade is tracked, has its head, and reads before it answers': {
    prepare({ on, connectionEvent, note }) {
      on(connectionEvent, (socket) => { socket.isTracked = true; });
      on('upgrade', (_, socket, head) => {
        socket.on('data', (data) => note(String(data))).on('end', () => socket.end());
        note(`${socket.isTracked} ${head}`);
      });
    },
    async client(client) {
      await client.send('GET', upgrade, 'early').noted('true early');
      await client.write('late').noted('true early', 'late');
    },
  },
  'an upgrade has its body, and then the later bytes': {
    prepare: ({ on }) => on('upgrade', async (req, socket, head) => {
      const body = Buffer.concat(await req.toArray());
      socket.write(`HTTP/1.1 101 OK\r\n\r\n${body}${head}`);
      socket.pipe(socket);
    }),
    async client(client) {
      await client.send('POST', [...upgrade, length(4)], 'body').reads(/101 OK\r\n\r\nbody$/);
      await client.write('late').reads(/bodylate$/);
    },
  },
  'an upgrade has its trailers': {
    prepare: ({ on }) => on('upgrade', async (req, socket) => {
      await req.toArray();
      socket.resume().end(`HTTP/1.1 101 OK\r\n\r\n${req.trailers.sum}`);
    }),
    client: (client) => client.send('POST', [...upgrade, 'Transfer-Encoding: chunked'], '4\r\nbody\r\n0\r\nSum: 7\r\n\r\n')
      .reads(/101 OK\r\n\r\n7$/),
  },
  'an upgraded socket writes after the client has ended': {
    prepare: ({ on }) => on('upgrade', (_, socket) => {
      socket.allowHalfOpen = true;
      socket.resume().on('end', () => setImmediate(() => socket.end('farewell'))).write('HTTP/1.1 101 OK\r\n\r\n');
    }),
    async client(client) {
      await client.send('GET', upgrade).reads(/101/);
      client.socket.end();
      assert.match(await client.closed(), /farewell$/);
    },
  },
  'an upgraded socket reads after it has ended': {
    prepare: ({ on, note }) => on('upgrade', (_, socket) => {
      let sizeBytes = 0;
      socket.on('data', (chunk) => { sizeBytes += chunk.length; }).on('close', () => note(sizeBytes));
      socket.end('HTTP/1.1 101 OK\r\n\r\n');
    }),
    async client(client) {
      await client.send('GET', upgrade).closed();
      client.socket.end(Buffer.alloc(largeBytes));
      await client.noted(largeBytes);
    },
  },

  // -- backpressure --
  'a client that does not read stops the writer, until it reads': {
    serve({ res, state }) {
      state.count = 0;
      const write = () => (state.isLast || ++state.count === 64 ? res.end('last') : res.write(Buffer.alloc(1 << 20)));
      res.on('drain', write);
      write();
    },
    async client(client) {
      client.send('GET').socket.pause();
      assert.ok(await stalled(() => client.read('count')) < 48);
      await client.atServer(({ state }) => { state.isLast = true; });
      client.socket.resume();
      await client.reads(/last\r\n0\r\n\r\n$/);
    },
  },
  'a handler that does not read stops the client': {
    serve: ({ note }) => note('begun'),
    async client(client) {
      let count = 0;
      const write = () => ++count < 64 && client.write(Buffer.alloc(1 << 20));
      await client.send('PUT', [length(64 << 20)]).noted('begun');
      client.socket.on('drain', write);
      write();
      assert.ok(await stalled(() => count) < 48);
      await client.atServer(({ req }) => req.destroy());
    },
  },

  // -- a response in which the rule `response` finds a key --
  'a response with a key has ended after end()': {
    serve({ res, json, note }) {
      res.on('error', ({ code }) => note(code)).on('finish', () => note('finish')).end(json);
      note(res.headersSent && res.writableEnded);
      res.statusCode = 404;
      try {
        res.setHeader('Content-Length', 9);
      } catch ({ code }) {
        note(code);
      }
      res.end();
    },
    makesKey: true,
    client: getting(/^HTTP\/1.1 200.*"}$/s, true, 'ERR_HTTP_HEADERS_SENT', 'finish'),
  },
  'a response with a key is complete at its Content-Length': {
    serve: ({ res, json }) => res.writeHead(200, { 'Content-Length': json.length }).write(Buffer.from(json)),
    makesKey: true,
    client: getting(/"}$/),
  },
  'a response with a key arrives although its connection is closed at once': {
    serve: ({ res, json, server }) => setImmediate(() => res.end(json) && server.closeAllConnections()),
    makesKey: true,
    client: getting(/"}$/),
  },
  'pipelined responses with a key arrive': {
    serve: ({ res, json }) => res.end(Buffer.from(json)),
    makesKey: true,
    client: (client) => client.send('GET').send('GET').reads(/^(HTTP\/1.1 200[^}]*"}){2}$/),
  },

  // -- closing --
  'closeIdleConnections() spares it, and closeAllConnections() closes it': {
    serve: ({ res, note }) => res.on('close', () => note('close')).write('first'),
    async client(client) {
      await client.send('GET').reads(/first/);
      await client.atServer(({ server, res }) => server.closeIdleConnections() ?? res.write('second'));
      await client.reads(/second/);
      await client.atServer(({ server }) => server.closeAllConnections());
      assert.match(await client.closed(), /second\r\n$/);
      await client.noted('close');
    },
  },
  'closeAllConnections() closes an upload that has its answer': {
    serve: answerFirst,
    async client(client) {
      await client.send('PUT', [length(9)], 'a').reads(/taken/);
      await client.atServer(({ server }) => server.closeAllConnections());
      await client.closed();
    },
  },
  'closeAllConnections() spares an upgraded socket': {
    prepare: ({ on }) => on('upgrade', (_, socket) => socket.pipe(socket).write('HTTP/1.1 101 OK\r\n\r\n')),
    async client(client) {
      await client.send('GET', upgrade).reads(/101/);
      await client.atServer(({ server }) => server.closeAllConnections());
      await client.write('alive').reads(/alive/);
    },
  },
  'close() waits for it': {
    closesServer: true,
    serve: ({ server, note }) => note('closing') && server.close(() => note('closed')),
    async client(client) {
      await client.send('GET', ['Connection: close']).noted('closing');
      await client.atServer(({ res, note }) => note('answer') && res.end('done'));
      assert.match(await client.closed(), /done$/);
      await client.noted('closing', 'answer', 'closed');
    },
  },
};
