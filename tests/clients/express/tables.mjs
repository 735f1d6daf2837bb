// Seeded route tables and requests, and the Express application of a table. tables.cpp builds the same with gossamer.
//
// A table is a router or an application with layers, hooks and handlers. Each function records its call, and then `does` one of
// next, answer, fail and throw, at once or `later`.
import express from 'express';

export function generator(seed) {
  let state = seed;
  const random = () => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return state / 2 ** 32;
  };
  const pick = (...all) => all[Math.floor(random() * all.length)];
  const some = (least, most, make) => Array.from({ length: least + Math.floor(random() * (most - least + 1)) }, make);
  let lastId = 0;
  const fn = (...does) => ({ id: ++lastId, does: pick(...does), status: pick(200, 201, 403), later: random() < 0.2 });
  const middleware = () => fn(...Array(12).fill('next'), 'answer', 'fail', 'throw');

  function pattern(isRoute) {
    const names = pick([':a', ':b'], [':b', ':a']);
    const segments = some(0, 2, () => (random() < 0.4 ? names.pop() : pick('x', 'x', 'y', 'Y', 'x%20y')));
    const end = isRoute ? pick('', '', '', '', '/', '/*') : pick('', '', '/');
    return segments.map((one) => `/${one}`).join('') + end || '/';
  }
  function layer(depth) {
    const kind = pick('use', 'route', 'route', 'route', depth < 3 ? 'router' : 'route');
    if (kind === 'use') return { path: pattern(false), use: middleware() };
    if (kind === 'router') {
      return { path: pattern(false), router: table(depth + 1), ...random() < 0.3 && { again: pattern(false) } };
    }
    const step = () => ({
      ...fn('next', 'next', 'answer', 'answer', 'answer', 'fail', 'throw'),
      verb: pick('get', 'get', 'get', 'post', 'all', 'options'),
    });
    return { path: pattern(true), route: some(1, 3, step) };
  }
  function table(depth = 0) {
    const isApp = depth === 0 || random() < 0.3;
    return {
      is_app: isApp,
      ...isApp && { case_sensitive: random() < 0.5, strict: random() < 0.3 },
      hooks: some(0, 2, () => ({ ...middleware(), name: pick('a', 'b') })),
      layers: some(2, 7, () => layer(depth)),
      ...random() < 0.4 && { on_error: fn('answer', 'answer', 'fail', 'throw') },
      ...isApp && random() < 0.4 && { not_found: { ...fn('answer'), status: 404 } },
    };
  }
  const segment = () => pick(...Array(6).fill(['x', 'y']).flat(), 'X', 'Y', '7', 'x%20y', '%78', 'a%2Fb', '%C3%A9', 'a+b',
    pick('%zz', '%FF', '', '..'));
  const request = () => ({
    method: pick('GET', 'GET', 'GET', 'POST', 'HEAD', 'OPTIONS', 'DELETE'),
    path: some(0, 4, () => `/${segment()}`).join('') + pick('', '', '', '/') + pick('', '', '?q=/x'),
  });
  return { table, request };
}

export const NOT_FOUND = 'not found';

function functionOf(spec, mark) {
  return async (request, response, next) => {
    // Express also calls the hooks of `use` paths while it looks for an error handler.
    if (mark === 'hook' && response.locals.failing) return next();
    if (spec.later) await null;
    const { a = '', b = '', rest = [] } = request.params;
    const call = [spec.id, request.baseUrl, request.path, request.originalUrl, { a, b, '*': rest.join('/') }];
    response.locals.calls.push({ call, mark });
    if (spec.does === 'next') return next();
    if (spec.does === 'answer') return response.status(spec.status).end();
    if (spec.does === 'fail') return next(Object.assign(new Error('as the table says'), { status: 418 }));
    throw new Error('as the table says');
  };
}

/** `enclosing` are the settings of the application around it, which gossamer's routers inherit. */
function routerOf(spec, enclosing) {
  const settings = spec.is_app ? spec : enclosing;
  const { case_sensitive: caseSensitive, strict } = settings;
  const router = spec.is_app ? express() : express.Router({ mergeParams: true, caseSensitive, strict });
  if (spec.is_app) {
    router.set('case sensitive routing', spec.case_sensitive).set('strict routing', spec.strict);
    router.router.mergeParams = true;
  }
  for (const hook of spec.hooks) router.param(hook.name, functionOf(hook, 'hook'));
  const note = (failing) => (...all) => {
    all.at(-2).locals.failing = failing;
    all.at(-1)(failing ? all[0] : undefined);
  };
  const noteFailing = (error, request, response, next) => note(true)(error, request, response, next);
  for (const layer of spec.layers) {
    const mount = (path, what) => router.use(path, what).use(noteFailing);
    if (layer.use) mount(layer.path, functionOf(layer.use));
    if (layer.router) {
      const inner = routerOf(layer.router, settings);
      for (const path of [layer.path, layer.again].filter(Boolean)) mount(path, inner);
    }
    if (layer.route) {
      const route = router.route(layer.path.replace(/\*$/, '{*rest}'));
      for (const step of layer.route) route[step.verb](functionOf(step));
      router.use(noteFailing);
    }
  }
  if (spec.not_found) router.use(functionOf(spec.not_found, NOT_FOUND));
  if (spec.on_error) router.use((error, request, response, next) => functionOf(spec.on_error)(request, response, next));
  return router;
}

export function expressOf(tables) {
  const app = express().set('env', 'test');
  app.use((request, response, next) => {
    const { writeHead } = response;
    response.locals.calls = [];
    response.writeHead = (...all) => {
      response.setHeader('X-Trace', encodeURIComponent(JSON.stringify(response.locals.calls)));
      return writeHead.apply(response, all);
    };
    next();
  });
  tables.forEach((table, i) => app.use(`/${i}`, routerOf(table)));
  return app;
}
