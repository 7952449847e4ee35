/** What a service repeats without requests, and so how long a trial waits for the work that follows a response. */
import { ANY, joined } from '../../../src/races/access.js';
import { isAppendOnly, sourcesOf } from '../../../src/races/facts.js';
import type { Habits } from '../../../src/races/habits.js';
import { groupedBy, unique } from '../../../src/races/judge/paths.js';
import type { AppStep, Message, Survey } from '../../../src/races/observation.js';
import { fileSource } from '../../../src/races/sources.js';

export const SETTLE_MS = 1_500;
/** Polling that is rarer than this is not waited for. */
const PERIOD_MS_MAX = 11_000;
/** Messages within this time come from one run of a job. */
const ROUND_MS_MAX = 1_000;

type Occurrence = Pick<Message, 'signature' | 'atMs'>;

/** The period of each signature that comes more than once. It is infinite if all come in one round. */
function periodsOf(all: readonly Occurrence[], durationMs: number): ReadonlyMap<string, number> {
  const periodOf = (times: readonly number[]): number => {
    const gapMs = times.reduce((longest, atMs, at) => Math.max(longest, atMs - (times[at - 1] ?? atMs)), 0);
    const spanMs = (times.at(-1) ?? 0) - (times[0] ?? 0);
    if (spanMs < ROUND_MS_MAX) return Number.POSITIVE_INFINITY;
    // One round of polling may send a signature several times, and then the mean is too short.
    return Math.max(durationMs / times.length, gapMs <= PERIOD_MS_MAX ? gapMs : 0);
  };
  const repeated = [...groupedBy(all, ({ signature }) => signature)].filter(([, same]) => same.length > 1);
  return new Map(repeated.map(([signature, same]) => [signature, periodOf(same.map(({ atMs }) => atMs))]));
}

/** The steps that the app has sent only once. */
export function sentOnce(messages: readonly Message[]): readonly Message[] {
  const steps = messages.filter(({ isStep, transaction }) => isStep && transaction !== 'end');
  return [...groupedBy(steps, ({ signature }) => signature).values()].filter((same) => same.length === 1).flat();
}

export function rareJobsOf(occasional: readonly Message[]): Pick<Habits, 'occasional' | 'rewritten'> {
  const { writes } = joined(occasional.filter(({ changesNothing }) => changesNothing !== true));
  return { occasional: unique(occasional.map(({ signature }) => signature)), rewritten: unique([...writes].filter((one) => one !== ANY)) };
}

/** @param steps those of the app during the survey */
export function backgroundOf(
  { messages, ofOtherHosts, durationMs, options, states }: Pick<Survey, 'states' | 'messages' | 'ofOtherHosts' | 'durationMs' | 'options'>,
  steps: readonly Pick<AppStep, 'kind' | 'object' | 'atMs'>[],
): Pick<Habits, 'background' | 'settleMs'> {
  const polled = periodsOf(
    [...messages, ...ofOtherHosts].filter(({ transaction }) => transaction !== 'end'),
    durationMs,
  );
  const logs = sourcesOf(states.flat().filter(isAppendOnly));
  const written = periodsOf(
    steps.flatMap(({ kind, object, atMs }) =>
      kind === 'disk' && !logs.includes(fileSource(`/${object}`)) ? [{ signature: object, atMs }] : [],
    ),
    durationMs,
  );
  const periods = [...polled.values(), ...written.values()].filter((ms) => ms <= PERIOD_MS_MAX);
  return {
    background: [...polled.keys()].sort(),
    settleMs: options.settleMs ?? Math.max(SETTLE_MS, Math.ceil(1.25 * Math.max(0, ...periods))),
  };
}
