import { expect, test } from 'vitest';
import type { Case } from './run.js';
import { hostsOf, isOfSimulation, modeOf } from './scenario-mode.js';

const PLAIN = {
  serversStartedBy: 'simulator',
  phasesLedBy: 'simulator',
  isDiscovered: false,
  learnsGoals: false,
  takesProjectChecks: false,
  keepsLogs: false,
  caseSetsClients: true,
};
const OWN_HOSTS = { ...PLAIN, serversStartedBy: 'scenario', takesProjectChecks: true, keepsLogs: true, caseSetsClients: false };
const SIMULATION = { ...OWN_HOSTS, isDiscovered: true, learnsGoals: true };

test.each([
  [{}, PLAIN],
  [{ startsHosts: false, isOpenEnded: false, leadsPhases: false }, PLAIN],
  [{ keepsLogs: true }, { ...PLAIN, keepsLogs: true }],
  [{ leadsPhases: true }, { ...PLAIN, phasesLedBy: 'client' }],
  [{ isOpenEnded: true }, { ...PLAIN, isDiscovered: true, learnsGoals: true }],
  [{ startsHosts: true, keepsLogs: false }, OWN_HOSTS],
  [{ startsHosts: true, isOpenEnded: true }, SIMULATION],
  [
    { startsHosts: true, isOpenEnded: true, leadsPhases: true },
    { ...SIMULATION, phasesLedBy: 'client', caseSetsClients: true },
  ],
])('the mode of %j', (options, mode) => {
  expect(modeOf(options)).toEqual(mode);
});

test.each([
  [{}, false, []],
  [{ hosts: [] }, true, []],
  [{ hosts: ['bank', 'store'] }, true, ['bank', 'store']],
])('a case whose workload has %j', (fields, isSimulation, hosts) => {
  const run = { workload: { nodes: 0, clients: 1, operations: [], ...fields } } as unknown as Case;
  expect([isOfSimulation(run), hostsOf(run)]).toEqual([isSimulation, hosts]);
});
