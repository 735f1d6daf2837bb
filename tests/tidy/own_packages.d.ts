// Gives the examples the types of the npm package, which is not installed among the linters' packages.
declare module 'socket.io-gossamer' {
  export const attach: typeof import('../../gateway/npm_package/index.cjs').attach;
}
