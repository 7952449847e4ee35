/** The work that a request causes beside its own: in a worker, or in the app after the response. */
import type { Rules } from '../../judge/rules.js';
import type { Message } from '../../observation.js';
import { type Profile, touchesOf } from '../../profile.js';
import { isMultiplexed } from '../../stores/lookup.js';

/** The scripts of a queue library name more keys than this. */
const OWN_KEYS_MAX = 3;

/** Whether a queue library sends it to move a job between its lists. Such a script is atomic, and holds none of the service's data. */
export function isBookkeeping(message: Message, { polled = [] }: Rules): boolean {
  return isMultiplexed(message) && message.keys.length > OWN_KEYS_MAX && polled.some((source) => message.writes.has(source));
}

/** Numbers the messages of one signature from 1. */
export function numberedMessages(messages: readonly Message[]): readonly Message[] {
  const counts = new Map<string, number>();
  return messages.map((message) => {
    const occurrence = (counts.get(message.signature) ?? 0) + 1;
    counts.set(message.signature, occurrence);
    return { ...message, occurrence };
  });
}

export const stepsOfWorkers = ({ workerMessages }: Profile, rules: Rules): readonly Message[] =>
  touchesOf(numberedMessages(workerMessages)).filter((message) => message.isStep && !isBookkeeping(message, rules));

export const stepsAfterResponse = ({ touches, result }: Profile, rules: Rules): readonly Message[] =>
  touches.filter((message) => message.isStep && message.atMs > result.durationMs && !isBookkeeping(message, rules));
