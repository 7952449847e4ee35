/**
 * What follows from a scenario's options `startsHosts`, `isOpenEnded` and `leadsPhases`. Other code reads these facts, and not the options.
 *
 * | Scenario | Options |
 * | --- | --- |
 * | `defineScenario`, and most of Kelpie's | none |
 * | Kelpie's deployed program, and its scenarios that add or replace nodes | `startsHosts` |
 * | `simulation()` | `startsHosts` and `isOpenEnded` |
 * | `workload()` | all three |
 *
 * `defineScenario` accepts every combination, so the mode is a set of facts and not one of these four.
 */
import type { Case } from './run.js';
import type { RunnableScenario } from './scenario.js';

export interface ScenarioMode {
  /** The simulator starts `n1` to `nN` with `serve`. A scenario starts hosts of any name, each with an event loop. */
  readonly serversStartedBy: 'simulator' | 'scenario';
  /** A client that leads them runs from the setup to the final reads, and is the only one. */
  readonly phasesLedBy: 'simulator' | 'client';
  /** Only a run shows its hosts, its devices and its length. A seed then also generates dormant faults, and faults at steps. */
  readonly isDiscovered: boolean;
  /** Its coverage goals come from the `goal` events of runs, instead of being declared. */
  readonly learnsGoals: boolean;
  /** The invariants of the project's config, and the specs that its module has loaded, apply to it. */
  readonly takesProjectChecks: boolean;
  /** What programs print is kept for the report. */
  readonly keepsLogs: boolean;
  /** The case, and not the program, decides how many clients there are. */
  readonly caseSetsClients: boolean;
}

export function modeOf(scenario: Pick<RunnableScenario, 'startsHosts' | 'isOpenEnded' | 'leadsPhases' | 'keepsLogs'>): ScenarioMode {
  const startsHosts = scenario.startsHosts === true;
  const isOpenEnded = scenario.isOpenEnded === true;
  const leadsPhases = scenario.leadsPhases === true;
  return {
    serversStartedBy: startsHosts ? 'scenario' : 'simulator',
    phasesLedBy: leadsPhases ? 'client' : 'simulator',
    isDiscovered: isOpenEnded,
    learnsGoals: isOpenEnded,
    takesProjectChecks: startsHosts,
    keepsLogs: startsHosts || scenario.keepsLogs === true,
    caseSetsClients: !startsHosts || leadsPhases,
  };
}

/** For reports, which have a case and no scenario. The cases of `simulation()`, of workloads and of `races` list their hosts. */
export const isOfSimulation = ({ workload }: Case): boolean => 'hosts' in workload;

/** The hosts that the case of a simulation lists. Other cases have none. */
export const hostsOf = ({ workload: { hosts } }: Case): readonly string[] => (Array.isArray(hosts) ? hosts.map(String) : []);
