// Generated applications behave on gossamer as on plain socket.io.
import { expectNoDifference } from './lib/seeds.mjs';

expectNoDifference('gossamer');
