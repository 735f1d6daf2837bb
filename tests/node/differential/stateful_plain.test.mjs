// Two runs on one process of plain socket.io are equal, so no stateful application depends on timing.
import { stateful } from './lib/families.mjs';
import { expectNoDifference } from './lib/seeds.mjs';

expectNoDifference('plain', stateful, [1]);
