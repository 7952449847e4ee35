/** The steps of a job. That of a request is the work that it causes beside its own: in a worker, or in the app after the response. */
import { joined } from '../../access.js';
import { unique } from '../../judge/paths.js';
import type { Rules } from '../../judge/rules.js';
import type { Message, Result } from '../../observation.js';
import { type Effects, type Profile, profileOf, touchesOf } from '../../profile.js';
import { isMultiplexed } from '../../stores/lookup.js';
import { holdPoints } from '../concurrent/pairs.js';
import type { Waits } from './job-trial.js';

/** The scripts of a queue library name more keys than this. */
const OWN_KEYS_MAX = 3;
/** Of one participant against one other. */
const HOLDS_MAX = 3;

/** Whether a queue library sends it to move a job between its lists, as BullMQ's `moveToActive`. It is atomic, and has none of the service's data. */
export function isBookkeeping(message: Message, { polled = [] }: Rules): boolean {
  return isMultiplexed(message) && message.keys.length > OWN_KEYS_MAX && polled.some((source) => message.writes.has(source));
}

/** Numbers the messages of one signature from 1. */
function numberedMessages(messages: readonly Message[]): readonly Message[] {
  const counts = new Map<string, number>();
  return messages.map((message) => {
    const occurrence = (counts.get(message.signature) ?? 0) + 1;
    counts.set(message.signature, occurrence);
    return { ...message, occurrence };
  });
}

export const stepsOfWorkers = ({ workerMessages }: Profile, rules: Rules): readonly Message[] =>
  touchesOf(numberedMessages(workerMessages)).filter((message) => message.isStep && !isBookkeeping(message, rules));

const stepsAfterResponse = ({ touches, result }: Profile, rules: Rules): readonly Message[] =>
  touches.filter((message) => message.isStep && message.atMs > result.durationMs && !isBookkeeping(message, rules));

/** The steps of the job that a request starts. */
export const jobOf = (profile: Profile, rules: Rules): readonly Message[] => [
  ...stepsOfWorkers(profile, rules),
  ...stepsAfterResponse(profile, rules),
];

export const hasEffect = ({ isWrite, changesNothing }: Message): boolean => isWrite && changesNothing !== true;

/** The worker that has sent a step. Undefined for the app. */
export function workerOf({ signature }: Message, workers: readonly string[]): string | undefined {
  return workers.find((name) => signature.startsWith(`${name}: `));
}

/** A job in the form of a request, so that the rules for pairs apply to it. */
export function asProfile(like: Profile, steps: readonly Message[]): Profile {
  return { ...like, ...joined(steps), touches: steps, usesCacheInMemory: false };
}

/** A request as it has run in another state than that of the setup. */
export function withResult(profile: Profile, result: Result, effects?: Effects): Profile {
  return profileOf({ ...profile, result, ...effects });
}

/** @param requests those of the trial */
export function waitsFor(jobs: readonly (readonly Message[])[], requests: readonly Profile[], sources: readonly string[] = []): Waits {
  const own = requests.flatMap(({ result }) => result.messages.filter(({ atMs }) => atMs <= result.durationMs));
  const signatures = unique(jobs.flat().map(({ signature }) => signature));
  return {
    steps: unique(jobs.flatMap((steps) => steps.slice(0, 1).map(({ signature }) => signature))),
    sources,
    ambiguous: signatures.filter((signature) => own.some((one) => one.signature === signature)),
  };
}

/** The first step of each signature at which the other side can make a difference. */
export function holdsAgainst(held: Profile, other: Profile, among = held.touches): readonly Message[] {
  const points = holdPoints(held, other).filter((step) => among.includes(step));
  return points.filter((step) => points.find(({ signature }) => signature === step.signature) === step).slice(0, HOLDS_MAX);
}
