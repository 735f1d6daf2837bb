// The two families of applications. Each generates and plays its own scenarios.
import { play as playStateful } from '../stateful/run.mjs';
import { generate as generateStateful } from '../stateful/scenario.mjs';
import { play } from './run.mjs';
import { generate } from './scenario.mjs';

export const stateless = { generate, play };
export const stateful = { generate: generateStateful, play: playStateful, referenceWorkerCount: 1 };
