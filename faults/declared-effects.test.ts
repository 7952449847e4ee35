/** No fault has an effect that it does not declare. Its verdicts, its actions and the faults that it places are recorded as effects. */
import { expect, it } from 'vitest';
import type { Fault, FaultParams } from '../src/core/fault.js';
import { CRASH, type FaultEffect, POWER_LOSS, SHUTDOWN } from '../src/core/fault-effects.js';
import { type Budget, type CrashBehaviour, DATABASE_ADDRESS, type World } from '../src/core/seams.js';
import { STEP_KINDS, type Step } from '../src/core/steps.js';
import { effectsOfVerdict, losesUnsynced } from '../src/core/verdict-effects.js';
import { randomOf } from '../src/sim/random.js';
import { gracefulStop } from './crash/graceful-stop.js';
import { rareSteps } from './crash/rare-steps.js';
import { fsyncFail } from './disk/fsync-fail.js';
import { tornWrite } from './disk/torn-write.js';
import { events } from './fixtures/seam-events.js';
import { faults } from './index.js';

const SEEDS = 12;
const CALLBACKS_MAX = 200;
const BUDGET: Budget = {
  nodes: ['n1', 'n2', 'n3'],
  clients: ['c1'],
  downMax: 2,
  lyingDisksMax: 2,
  clockSkewMicrosMax: 60_000_000,
  clockDriftPpmMax: 1_000,
  chaosMicros: 60_000_000,
};
const ADDRESSES = [...BUDGET.nodes, 'c1', DATABASE_ADDRESS];

function ofVerdicts(fault: Fault, params: FaultParams): FaultEffect[] {
  const { seam } = fault;
  if (seam === undefined) return [];
  const random = randomOf(7);
  const all = ADDRESSES.flatMap((from) => ADDRESSES.flatMap((to) => (from === to ? [] : events[seam](from, to))));
  return all.flatMap((event, nth) => {
    const verdict = fault.judge?.(event, params, random, Math.floor((params.durationMicros * nth) / all.length));
    if (verdict === undefined) return [];
    return [...effectsOfVerdict(seam, verdict, fault.effects), ...(losesUnsynced(verdict) ? (['unsynced-loss'] as const) : [])];
  });
}

function ofStrike(fault: Fault, params: FaultParams): FaultEffect[] {
  const effects: FaultEffect[] = [];
  const callbacks: (() => void)[] = [];
  const behaviours = new Map<string, CrashBehaviour | undefined>();
  const has =
    (...some: readonly FaultEffect[]) =>
    () => {
      effects.push(...some);
      return true;
    };
  const world: World = {
    nodes: BUDGET.nodes,
    random: randomOf(9),
    now: () => 0,
    role: () => 'n1',
    isUp: () => true,
    kill(node, _reason, lost) {
      const keeps = lost === 'memory' || behaviours.get(node) === 'keep';
      return has(...(lost === 'power' ? POWER_LOSS : CRASH).filter((effect) => !keeps || effect !== 'unsynced-loss'))();
    },
    stop: has(...SHUTDOWN),
    restart: has(),
    pause: has('pause'),
    resume: has(),
    reconfigure: has('other-settings'),
    clock: { jump: has('clock'), drift: has('clock'), freeze: has('clock') },
    disk: {
      rot: has('disk-damage'),
      wipe: has('disk-damage'),
      swap: has('disk-damage'),
      usedBytes: () => 24_576,
      limit: has('io-error'),
      crashBehaviour: (node, behaviour) => Boolean(behaviours.set(node, behaviour)),
    },
    network: { limitConnections: has('message-loss'), stray: has('bad-data') },
    database: { stallCommits: has('delay') },
    after: (_micros, callback) => void callbacks.push(callback),
    note: () => {},
  };
  const heal = fault.strike?.(world, params);
  for (let nth = 0; nth < CALLBACKS_MAX; nth++) callbacks[nth]?.();
  heal?.();
  return effects;
}

function ofPlaced(fault: Fault, params: FaultParams): FaultEffect[] {
  const choose = fault.chooseSteps?.(params, randomOf(7), { mayFall: () => true, timeouts: () => [] });
  if (choose === undefined) return [];
  return Array.from({ length: 500 }, (_, nth) => {
    const operation = { kind: STEP_KINDS[nth % STEP_KINDS.length], verb: 'sync', object: '', peer: 'n2' } as Step['operation'];
    const placed = choose({ host: 'n1', step: `${nth}`, occurrence: 1, operation, previous: operation, incarnation: 1, atMicros: nth });
    const other = faults.find(({ id }) => id === placed?.id);
    return placed === undefined || other === undefined ? [] : effectsSeen(other, placed.params);
  }).flat();
}

const effectsSeen = (fault: Fault, params: FaultParams): FaultEffect[] => [
  ...new Set([...ofVerdicts(fault, params), ...ofStrike(fault, params), ...ofPlaced(fault, params)]),
];

function examine(fault: Fault) {
  const seen = new Set<FaultEffect>();
  const undeclared = new Set<FaultEffect>();
  // A fault with a low rate needs more seeds to act at all.
  for (let seed = 0; seed < SEEDS || (seen.size === 0 && seed < 10 * SEEDS); seed++) {
    const params = fault.draw(randomOf(seed).fork(fault.id), BUDGET);
    const declared = fault.effectsWith?.(params) ?? fault.effects ?? [];
    for (const effect of effectsSeen(fault, params)) {
      seen.add(effect);
      if (!declared.includes(effect)) undeclared.add(effect);
    }
  }
  return { hasActed: seen.size > 0, undeclared: [...undeclared].sort() };
}

it.each(faults.map((fault) => [fault.id, fault] as const))('%s has no effect that it does not declare', (_id, fault) => {
  expect(examine(fault)).toEqual({ hasActed: true, undeclared: [] });
});

it.each([
  [gracefulStop, ['shutdown'], ['kill', 'unsynced-loss']],
  [tornWrite, ['unsynced-loss'], ['kill', 'vanish']],
  [fsyncFail, ['io-error'], ['unsynced-loss']],
  [rareSteps as Fault, ['partition', 'pause', ...CRASH], ['vanish']],
] as const)('finds what a fault has left undeclared (%#)', (fault, effects, undeclared) => {
  expect(examine({ ...fault, effects }).undeclared).toEqual(undeclared);
});
