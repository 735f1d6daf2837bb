// Starts PostgreSQL on loopback, prints its URL, and stops it at the end of the input.
// The arguments are a port and a password, or none.
import { once } from 'node:events';
import { startPostgres } from '../store/lib/postgres.mjs';

const [port, password] = process.argv.slice(2);
const ended = once(process.stdin.resume(), 'end');
const postgres = await startPostgres({ port: port && Number(port) });
if (password) await postgres.sql(`ALTER ROLE gossamer PASSWORD '${password}'`);
console.log(postgres.url.replace(postgres.password, password ?? postgres.password));
await ended;
await postgres.stop();
