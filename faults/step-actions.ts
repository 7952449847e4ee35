/**
 * Scripted faults: "do ACTION to HOST before the nth occurrence of LABEL", as plain data for `Case.faults`. Each is an ordinary fault of the
 * catalogue whose episode begins at a step (`src/core/steps.ts`) and lasts `durationMicros`, or until the chaos phase ends. It does nothing
 * if the run does not reach the step in the chaos phase. Up to that step, the run is the same as without the fault.
 */
import type { CompanionFault } from '../src/core/fault.js';
import type { FaultEffect } from '../src/core/fault-effects.js';
import type { Micros, NodeId } from '../src/core/ports.js';
import type { FaultDraw } from '../src/core/run.js';
import type { CrashBehaviour } from '../src/core/seams.js';
import type { StepAddress } from '../src/core/steps.js';

/** `kill` closes the connections of the process. After `power-loss`, peers notice nothing. */
export const STEP_ACTIONS = ['kill', 'power-loss', 'pause', 'isolate'] as const;
export type StepAction = (typeof STEP_ACTIONS)[number];

/** What an action cannot happen without. */
export const EFFECT_OF_ACTION: Readonly<Record<StepAction, FaultEffect>> = {
  kill: 'kill',
  'power-loss': 'kill',
  pause: 'pause',
  isolate: 'partition',
};

/** The duration of a crash after which the server restarts at once. */
export const AT_ONCE_MICROS: Micros = 1_000;

export interface StepFault {
  readonly action: StepAction;
  /** Until the host restarts, resumes or is reachable again. */
  readonly durationMicros: Micros;
  /** What a power loss does to unsynced data. `lose` when left out. */
  readonly disk?: CrashBehaviour;
}

/** The fault of the catalogue that carries out an action. */
export function faultOfAction(host: NodeId, { action, durationMicros, disk = 'lose' }: StepFault): CompanionFault {
  const params = { startMicros: 0, durationMicros, nodes: [host] };
  switch (action) {
    case 'kill':
      return { id: 'crash/kill', params: { ...params, aim: 'nodes' } };
    case 'power-loss':
      return { id: 'crash/power-loss', params: { ...params, disk } };
    case 'pause':
      return { id: 'schedule/freeze', params };
    case 'isolate':
      return { id: 'network/isolate', params: { ...params, aim: 'nodes' } };
  }
}

/** @param episode from 1. Two faults of a case with the same action need different numbers. */
export function faultBefore({ host, step, occurrence }: StepAddress, fault: StepFault, episode = 1): FaultDraw {
  const { id, params } = faultOfAction(host, fault);
  return { id, label: `${id}#${episode}`, params, before: { host, step, occurrence } };
}

/** The action that a fault with this id carries out. Undefined for other faults. */
export const actionOfFault = (id: string): StepAction | undefined =>
  id === 'schedule/pause' ? 'pause' : STEP_ACTIONS.find((action) => faultOfAction('', { action, durationMicros: 0 }).id === id);
