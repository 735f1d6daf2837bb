// With rules of affinity, three workers that keep games in their variables behave as one process of plain socket.io.
import { stateful } from './lib/families.mjs';
import { expectNoDifference } from './lib/seeds.mjs';

expectNoDifference('gossamer', stateful, [3]);
