/** What the list of stalled operations says about one. */
import { MASK } from '../../core/secrets/known-secrets.js';
import { credentialsIn } from '../../core/secrets/named-values.js';
import { withoutQuotedCredentials } from '../../core/quoted-credentials.js';
import type { Runtime } from '../runtime.js';
import type { ActorKey } from '../values/ids.js';
import type { Json } from '../values/json.js';
import { hasEffect, type JournalEntry } from './journal-entries.js';
import type { Effect, Stall, UnfinishedRecord } from './unfinished-records.js';

const EFFECTS_MAX = 50;
const ERROR_LENGTH_MAX = 1_000;
const ARGUMENT_LENGTH_MAX = 2_000;

export interface StalledRun {
  readonly actor: ActorKey;
  readonly entries: readonly JournalEntry[];
  readonly payload: Json;
  readonly firing: UnfinishedRecord['firing'];
}

export function stallOf({ platform, withoutCredentials }: Runtime, run: StalledRun, { code, message }: Stall['error']): Stall {
  const { actor, entries, payload, firing } = run;
  const mask = (text: string): string => withoutCredentials(withoutQuotedCredentials(text));
  const effectOf = ({ target, operation, result, shown = 'null', key }: JournalEntry): Effect => {
    // The input of a record is stored in a list.
    const argument = shownValue(target === actor && shown.endsWith(']') ? shown.slice(1, -1) : shown, mask);
    return { actor: target, operation, argument, ...(key !== undefined && { key }), isCertain: result !== undefined };
  };
  const effects = entries.filter(hasEffect);
  const argument = firing === undefined ? JSON.stringify(payload) : `{"name":"${firing.name}","payload":${firing.payload}}`;
  return {
    argument: shownValue(argument.slice(0, ARGUMENT_LENGTH_MAX), mask),
    error: { code, message: message.slice(0, ERROR_LENGTH_MAX) },
    effects: effects.slice(0, EFFECTS_MAX).map(effectOf),
    effectCount: effects.length,
    stalledMicros: platform.clock.wallMicros(),
  };
}

/** The value without credentials. JSON that was cut stays a string. */
function shownValue(json: string, mask: (text: string) => string): Json {
  const masked = (name: string, value: unknown): unknown =>
    typeof value !== 'string' ? value : credentialsIn(name, value).length > 0 ? MASK : mask(value);
  try {
    return JSON.parse(json, masked) as Json;
  } catch {
    return `${mask(json)}...`;
  }
}
