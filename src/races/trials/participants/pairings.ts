/** The one rule for all jobs: each meets the requests that use its data, and itself on a second instance. */
import { type Access, conflict } from '../../access.js';
import type { Message } from '../../observation.js';
import type { Profile } from '../../profile.js';
import { type Sent, serialOf } from '../../trial.js';
import { undeclaredInstances } from '../../worker-instances.js';
import { heldAt } from '../concurrent/pairs.js';
import type { Planning } from '../planned-trial.js';
import { inOrder, type Job, type PlannedJob } from './job-trial.js';
import { hasEffect, holdsAgainst } from './work.js';

/** Each takes a new start of the service. */
export const HOLDS_ON_TWO_MAX = 2;

/** A job with a request. */
export interface Pairing {
  /** With the request as the last that is sent. */
  readonly trial: Job;
  /** With all that comes before its steps, such as the request that has queued it. */
  readonly job: Profile;
  readonly steps: readonly Message[];
  /** What the job itself uses. */
  readonly access: Access;
  readonly request: Profile;
}

export const jobHeld = ({ trial, job, steps, request }: Pairing): readonly Job[] =>
  holdsAgainst(job, request, steps).map(({ signature }) => inOrder(trial, { kind: 'hold', at: signature }));

export function requestHeld({ trial, job, access, request }: Pairing): readonly Job[] {
  const withHold = (message: Message): readonly Sent[] => [...trial.sent.slice(0, -1), { name: request.name, ...heldAt(message) }];
  return holdsAgainst(request, { ...job, ...access }).map((message) => ({ ...trial, sent: withHold(message) }));
}

/** Suppose a relay reads an unsent row, sends a mail and marks the row. While it is held before the mail or the mark, a second relay finds that row too. */
export function heldOnTwoInstances(trial: Job, steps: readonly Message[]): readonly Job[] {
  const signatures = new Set(steps.filter(hasEffect).map(({ signature }) => signature));
  return [...signatures].slice(0, HOLDS_ON_TWO_MAX).map((at) => inOrder({ ...trial, instances: 2 }, { kind: 'hold', at }));
}

export async function hasTwoInstances(search: Planning, worker: string | undefined): Promise<boolean> {
  if (worker !== undefined) return (search.survey.options.workerInstances[worker] ?? search.instances) === 2;
  return search.instances === 2 && (await search.observe({ ...serialOf([]), instances: 2 })) !== undefined;
}

/** Notes on a trial with two instances of a worker that the description does not state their number. */
export function withAssumption(planned: PlannedJob, { survey }: Planning): PlannedJob {
  const { worker, instances } = planned.trial;
  const isAssumed = worker !== undefined && instances === 2 && survey.options.workerInstances[worker] === undefined;
  return isAssumed ? { ...planned, assumption: undeclaredInstances(worker) } : planned;
}

/** A request that only reads may see a job before or after it, and between its steps. */
export const mayMeet = (job: Profile, request: Profile): boolean => !request.isQuery && conflict(job, request);
