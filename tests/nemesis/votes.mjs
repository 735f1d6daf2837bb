// Takes the votes of hosts through partitions and changes of size, each plan in a network namespace of its own. The rules are
// those of jobs.mjs.
//
//   JOBS_NODE=PROGRAM GOSSAMER_PROGRAM=PROGRAM node votes.mjs [PLAN...] [--repeat N] [--jobs N]
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import net from 'node:net';
import { eventually, placeOf, seeDown } from '../cluster/lib/hosts.mjs';
import { runInNamespaces } from '../cluster/lib/namespaces.mjs';
import { runOnStage } from '../lib/stage.mjs';
import { patience_ms } from '../lib/wait.mjs';
import { now } from './jobs/trial.mjs';
import { VotesTrial } from './jobs/votes_trial.mjs';

const without = (letters, gone) => [...letters].filter((letter) => !gone.includes(letter)).join('');

/** Cuts the singleton's host off, with `companionCount` further hosts, and then calls `meanwhile` with both sides. */
const minority = (letters, { companionCount = 0, meanwhile, ...firewall } = {}) => async (trial) => {
  await trial.begin(letters);
  const { name } = await trial.holder();
  const side = name + without(letters, name).slice(0, companionCount);
  const others = without(letters, side);
  await trial.during('partition', async () => {
    const since = trial.cut(side, others, firewall);
    await trial.serve(others, { since, hasAllCopies: companionCount === 0 });
    await trial.refuse(side);
    await meanwhile?.(trial, side, others);
  });
};

const tie = (letters) => async (trial) => {
  await trial.begin(letters);
  const sides = [letters.slice(0, letters.length / 2), letters.slice(letters.length / 2)];
  await trial.during('partition', async () => {
    trial.cut(...sides);
    await Promise.all(sides.map((side) => trial.refuse(side, { isTie: true })));
  });
  assert.equal(trial.instances.length, 1, 'the singleton has moved in a tie');
};

/** Two of three hosts die, and the third refuses until `remedy` has run. There is no load before, because its state is lost. */
const lostMajority = (remedy) => async (trial) => {
  trial.env.GOSSAMER_CLUSTER_HOLD_TIME = 15_000;
  await trial.begin('abc', { isLoaded: false });
  await trial.loseState(async () => {
    await trial.crash('bc');
    await trial.refuse('a');
    await remedy(trial);
    await trial.serve(trial.living.map(({ name }) => name).join(''));
  });
};

const plans = {
  minority: minority('abc'),
  rejecting: minority('abc', { rejects: true }),
  one_way: minority('abc', { isOneWay: true }),
  links_only: minority('abc', { tcpOnly: true }),
  three_of_seven: minority('abcdefg', { companionCount: 2 }),
  tie_of_two: tie('ab'),
  tie_of_four: tie('abcd'),

  restart_in_partition: minority('abc', {
    async meanwhile(trial, side) {
      await trial.crash(side);
      await trial.boot(side);
      await trial.refuse(side);
    },
  }),

  /** The hosts of the majority are replaced one by one. Only the smaller side could know of a newer list. */
  roll_in_partition: minority('abcde', {
    async meanwhile(trial, side, others) {
      for (const letter of others.slice(0, 2)) await trial.shutDown(letter).then(() => trial.boot(letter));
      await trial.serve(others);
      await trial.refuse(side);
    },
  }),

  async freeze(trial) {
    await trial.begin('abc');
    await trial.freeze(await trial.holder());
  },

  /** The cut comes while three new hosts join, and leaves one old host with two of them. */
  async doubling(trial) {
    await trial.begin('abc');
    await trial.during('partition', async () => {
      trial.setSeeds('abcdef');
      await trial.boot('def');
      trial.cut('aef', 'bcd');
      await seeDown(trial.on('b'), trial.on('a'));
      await trial.call(trial.on('a')[0], 'append');
      await trial.on('a')[0].says('gossamer ended');
    });
    await trial.votersAre('abcdef');
  },

  /** Three of six hosts stop while a fourth is cut off. */
  async halving(trial) {
    await trial.begin('abcdef');
    await trial.during('partition', async () => {
      const since = trial.cut('a', 'bcdef');
      await trial.serve('bcdef', { since });
      await trial.shutDown('def');
      await trial.serve('bc');
      await trial.refuse('a');
    });
    await trial.votersAre('abc');
  },

  /** Three new hosts would outvote the old one. They get no calls, but take its state with them. */
  async newcomers_crash(trial) {
    trial.env.GOSSAMER_CLUSTER_HOLD_TIME = 15_000;
    await trial.begin('a', { isLoaded: false });
    const startedAt = now();
    await eventually(() => now() > startedAt + 30_000, 'the first host to have run for 30 s');
    await trial.loseState(async () => {
      await trial.boot('bcd', { isLoaded: false });
      await trial.crash('bcd');
      await trial.serve('a', { since: now(), hasAllCopies: false });
      await trial.serve('a');
    });
    await trial.votersAre('a');
  },

  majority_returns: lostMajority((trial) => trial.boot('bc', { isLoaded: false })),
  majority_declared_ended: lostMajority((trial) => trial.declareMissingEnded('a')),
  majority_replaced: lostMajority((trial) => {
    trial.setSeeds('ade');
    return trial.boot('de', { isLoaded: false });
  }),

  /** A roll, a scale to one host and back, and then a full restart. */
  async no_operator(trial) {
    await trial.begin('abc');
    await trial.during('roll', async () => {
      for (const letter of 'abc') await trial.shutDown(letter).then(() => trial.boot(letter));
      await trial.shutDown('bc');
      await trial.votersAre('a');
      await trial.boot('bc');
    });
    await trial.loseState(async () => {
      await trial.shutDown('abc');
      await trial.boot('abc', { isLoaded: false });
      await trial.serve('abc');
    });
  },

  /** The next boot proves the end, so the takeover does not wait for the lease, even on two hosts. */
  async next_boot(trial) {
    await trial.begin('ab');
    const { name } = await trial.holder();
    await trial.during('kill', async () => {
      await trial.crash(name);
      const offset = trial.on(without('ab', name))[0].output.length;
      await trial.boot(name);
      await trial.serve('ab');
      assert.doesNotMatch(trial.on(without('ab', name))[0].output.slice(offset), /begin empty/);
    });
  },

  /** The clone of a voter's disk would otherwise vote twice: with b it would be all voters, while a keeps as half of them. */
  async cloned_folder(trial) {
    await trial.begin('ab');
    cpSync(`${trial.folder}/a/hosts`, `${trial.folder}/c/hosts`);
    trial.setSeeds('abc');
    await trial.boot('c');
    await trial.votersAre('abc');
    await trial.during('partition', async () => {
      await trial.serve('bc', { since: trial.cut('a', 'bc') });
      await trial.refuse('a');
    });
  },

  /** A host that has run alone is cut off at its first start as a member. */
  async once_alone(trial) {
    await trial.begin('a', { isLoaded: false, seeds: placeOf('a').address });
    await trial.loseState(async () => {
      await trial.shutDown('a');
      trial.cut('a', 'bc');
      trial.setSeeds('abc');
      await trial.boot('bc', { isLoaded: false });
      await trial.serve('bc');
      await trial.boot('a', { isLoaded: false });
      await trial.refuse('a');
      await trial.heal();
      await trial.serve('abc');
    });
  },

  /** No option names a folder. Two hosts that have given up their votes return without the third. */
  async default_folder(trial) {
    trial.folderVariable = 'XDG_STATE_HOME';
    await trial.begin('abc');
    for (const letter of 'cb') await trial.shutDown(letter);
    await trial.during('partition', async () => {
      trial.cut('a', 'bc');
      await trial.boot('bc');
      await trial.refuse('bc');
      await trial.serve('a');
    });
  },

  /** Two hosts stop while other traffic delays each of their messages to the third by over a second. */
  async congested_stop(trial) {
    await trial.begin('abc', { isLoaded: false });
    const { host } = placeOf('c');
    const echo = net.createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(0, host);
    await once(echo, 'listening');
    const dial = () => net.connect(echo.address().port, host);
    trial.network.limitInto([{ host }], '3mbit');
    // These 560 kB circle, so they keep 1.5 s of traffic in the queue.
    const floods = Array.from({ length: 4 }, dial);
    for (const flood of floods) flood.pipe(flood).write(Buffer.alloc(140_000));
    const isCongested = async () => {
      const began = now();
      await once(dial().end(), 'connect');
      return now() - began > 1000;
    };
    try {
      await eventually(isCongested, 'the congestion');
      await Promise.all(trial.on('ab').map((node) => node.stop('SIGTERM', 3 * patience_ms)));
    } finally {
      for (const flood of floods) flood.resetAndDestroy();
      echo.close();
    }
    trial.network.removeLimits();
    await trial.votersAre('c');
    await trial.serve('c');
  },

  /** The control: without votes, the rules must find two owners. */
  async all_sides_serve(trial) {
    trial.env.GOSSAMER_CLUSTER_ALL_SIDES_SERVE = 'true';
    await trial.begin('abcd');
    await trial.during('partition', async () => {
      trial.cut('ab', 'cd');
      await Promise.all([trial.serve('ab'), trial.serve('cd')]);
    });
    const violations = await trial.violations();
    for (const finding of [/overlaps another/, /is lost/]) assert.ok(violations.some((one) => finding.test(one)), `${finding}`);
    return `${violations.length} violations, as expected`;
  },
};

await runInNamespaces(plans, (name, network) => runOnStage(name, new VotesTrial(network),
  async (trial) => await plans[name](trial) ?? trial.finish()), { case_ms: 10 * patience_ms });
