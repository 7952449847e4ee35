/**
 * A trial of a job: work that runs beside the requests, in the app or in a worker. Either a date starts it, or the first request of the trial does.
 * `Job` is the form that cases store. Code reads it through `modeOf`, and sets its order through `inOrder`.
 */
import { z } from 'zod';
import { NAMES } from '../../habits.js';
import type { Message, Observation } from '../../observation.js';
import { BASELINE_FIELDS, type Sent, TRIAL_FIELDS } from '../../trial.js';
import type { PlannedTrial } from '../planned-trial.js';

export const TICK = z.strictObject({
  /** When the job runs, since the trial began. */
  fromMs: z.number(),
  toMs: z.number(),
  /** Of its first write. */
  text: z.string(),
  /** When it runs, in `Date.now()`. Without it, `fromMs` counts from the start of the play. */
  dateMs: z.number().optional(),
  periodMs: z.number().optional(),
  /** The signature of its first step. */
  first: z.string().optional(),
});

/** Where jobs are stopped so that they have not begun. They then go on one after the other, in the order in which they came. */
export const WAITS = z.strictObject({
  /** The signatures of their first steps. */
  steps: NAMES,
  /** Polling waits too if it reads one of these. */
  sources: NAMES,
  /** Signatures that requests send too. They are the job's only while no request is open. */
  ambiguous: NAMES,
});

export const JOB = z.strictObject({
  kind: z.literal('job'),
  ...TRIAL_FIELDS,
  ...BASELINE_FIELDS,
  /** For a periodic job. */
  tick: TICK.optional(),
  /** The host of the job, unless that is the app. */
  worker: z.string().optional(),
  waits: WAITS.optional(),
  /** These three store a `JobOrder`. */
  holdsJobAt: z.string().optional(),
  isAfter: z.literal(true).optional(),
  isKilled: z.literal(true).optional(),
  /** Both requests may come before the job, since that reads what the second has written. */
  mayWait: z.literal(true).optional(),
  /** The sources to which the job only adds, and which nothing reads. */
  unread: NAMES.optional(),
  /** How long a request and the job take together, with a margin. */
  holdMs: z.number().min(0).optional(),
});

export type Job = z.infer<typeof JOB>;
export type Tick = z.infer<typeof TICK>;
export type Waits = z.infer<typeof WAITS>;
export type PlannedJob = PlannedTrial<Job>;

/** What starts the job. */
export type JobCause = { readonly kind: 'date'; readonly tick: Tick } | { readonly kind: 'request'; readonly sent: Sent };

/** `at` is the signature of a step of the job. */
export type JobOrder =
  /** The job waits until the rival has ended, or is held. */
  | { readonly kind: 'request-first' }
  | { readonly kind: 'job-first' }
  /** The rival, or the job's second instance, runs while the job is held before that step. */
  | { readonly kind: 'hold'; readonly at: string }
  /** The job's host is killed before that step, or else after the job. The job then gets its next run. */
  | { readonly kind: 'kill'; readonly at?: string | undefined };

export interface JobMode {
  readonly cause: JobCause;
  readonly order: JobOrder;
  /** The request that meets the job. Without one, the job is killed or meets itself on a second instance. */
  readonly rival: Sent | undefined;
}

/** Whether the trial has no job, and only watches for periodic ones. */
export const isWatch = ({ tick, sent }: Job): boolean => tick === undefined && sent.length === 0;

export function orderOf({ holdsJobAt: at, isAfter, isKilled }: Job): JobOrder {
  if (isKilled === true) return { kind: 'kill', at };
  if (at !== undefined) return { kind: 'hold', at };
  return { kind: isAfter === true ? 'job-first' : 'request-first' };
}

/** Of any trial but a watch. */
export function modeOf(trial: Job): JobMode {
  const { tick, sent } = trial;
  const order = orderOf(trial);
  if (tick !== undefined) return { cause: { kind: 'date', tick }, order, rival: sent[0] };
  return { cause: { kind: 'request', sent: sent[0] as Sent }, order, rival: sent[1] };
}

export const heldStepOf = (order: JobOrder): string | undefined => ('at' in order ? order.at : undefined);

/** @param trial one in the order `request-first`, which stores no field */
export function inOrder(trial: Job, order: JobOrder): Job {
  switch (order.kind) {
    case 'request-first':
      return trial;
    case 'job-first':
      return { ...trial, isAfter: true };
    case 'hold':
      return { ...trial, holdsJobAt: order.at };
    case 'kill':
      return { ...trial, holdsJobAt: order.at, isKilled: true };
  }
}

export interface JobObservation extends Observation {
  /** A killed job has not come again, so the trial says nothing about its recovery. */
  readonly hasNoNextRun?: true;
  /** The steps that programs have sent during the trial, without polling. */
  readonly sent?: readonly Pick<Message, 'signature' | 'changesNothing'>[];
}

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
/** A scheduler begins a job within this time after its minute. */
const PUNCTUAL_MS = 1_500;

/** Whether a scheduler starts it at a full minute, and so at the same moment on every instance. */
export const isOnTheMinute = (dateMs: number): boolean => dateMs % MINUTE_MS < PUNCTUAL_MS;

export const minuteOf = (dateMs: number): number => dateMs - (dateMs % MINUTE_MS);

/** A digest at 06:00 or every hour must be sent once. A refresh every 90 s is only run twice as often by two instances. */
export const isDueOnce = ({ dateMs = 0, periodMs = HOUR_MS }: Tick): boolean => isOnTheMinute(dateMs) || periodMs >= HOUR_MS;

/** The same requests in turn on one instance, while jobs wait. */
export function withJobsWaiting({ before, sent, tick, worker, waits, holdMs }: Omit<Job, 'kind'>): Job {
  return { kind: 'job', before, sent: sent.map(({ name }) => ({ name })), instances: 1, isBaseline: true, tick, worker, waits, holdMs };
}
