// Two runs on plain socket.io are equal, so no generated application depends on timing.
import { expectNoDifference } from './lib/seeds.mjs';

expectNoDifference('plain');
