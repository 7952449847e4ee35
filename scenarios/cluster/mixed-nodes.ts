/**
 * One node lacks a type of actor, and another has little capacity, so calls and migrations must find a node that fits. Faults are rare and there is
 * no buggify, so the strict invariants for the time before the first fault judge a busy cluster too.
 */
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { busyScenario, STEADY_NETWORK } from '../shared/builders/busy-scenario.js';
import { seen } from '../shared/builders/coverage-goals.js';
import { notebookActors } from '../shared/workloads/notebook-actors.js';

/** The bounds of `steps-are-prompt` count in messages. */
const FAST_NETWORK = { ...STEADY_NETWORK, latencyMicrosMin: 1_000, latencyMicrosMax: 3_000 };

const mixed = busyScenario({
  id: 'mixed-nodes',
  summary: 'The nodes of a busy cluster differ in their types of actors and their capacity, and seldom fail',
  sometimes: {
    'migration to a node without the type': seen('migrate.abort', ({ step, code }) => step === 'prepare' && code === 'not-found'),
    'migration to a full node': seen('migrate.abort', ({ code }) => code === 'overloaded'),
  },
  chaosMicros: [30 * SECOND],
  mainFaults: {},
  program({ node, clock }) {
    if (node === 'n1') return { actors: notebookActors(clock).filter(({ namespace }) => namespace !== 'diary') };
    return node === 'n2' ? { config: { capacity: 1 } } : {};
  },
});

export const mixedNodes: Scenario = { ...mixed, buggify: {}, network: FAST_NETWORK };
