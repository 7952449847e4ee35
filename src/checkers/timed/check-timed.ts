/** The models `lock` and `rate-limit` for histories of other tools, whose conventions differ from those of a workload. */
import { type HistoryEvent, type Invocation, misread, type Undecided } from '../histories/history.js';
import { type Json, valueText } from '../linearizability/value-text.js';
import type { WeakResult } from '../weak/check-weak.js';
import { byValue, hasFailed, hasSucceeded, wrongValue } from '../weak/weak-checker.js';
import { checkLeases, type LockTerms, wasContended } from './leases.js';
import { checkRate, type RateTerms } from './rate-windows.js';
import { type Breach, certainMs, type TimedHistory } from './timed-history.js';

export const TIMED_MODELS = ['lock', 'rate-limit'] as const;
export type TimedModelName = (typeof TIMED_MODELS)[number];

export type TimedModel = ({ readonly name: 'lock' } & LockTerms) | ({ readonly name: 'rate-limit' } & RateTerms);

export interface TimedInput {
  /** Names the history in errors. */
  readonly file: string;
  readonly invocations: readonly Invocation[];
  /** The length of one unit of the field `time`. Undefined if the model needs no times. */
  readonly unitMs: number | undefined;
  readonly clockErrorMs: number;
}

const FUNCTIONS = { lock: ['acquire', 'release', 'renew'], 'rate-limit': ['take'] } as const;

function timeMsOf({ file, unitMs }: TimedInput, event: HistoryEvent): number {
  if (unitMs === undefined) return 0;
  const time: unknown = event.fields['time'];
  if (typeof time === 'number' || typeof time === 'bigint') return Number(time) * unitMs;
  throw misread(event.file ?? file, event.line, 'field time is not a number; leases and windows need the time of each entry');
}

/** The holder of a lock, or the key of a limit. */
function subjectOf(file: string, model: TimedModelName, call: HistoryEvent): Json {
  if (model === 'rate-limit') return call.fields['key'] ?? call.value;
  if (typeof call.value === 'object' && call.value !== null)
    throw wrongValue(file, call, 'a holder or nil; give the name of a lock in the field key');
  return call.value ?? call.process;
}

/** Jepsen's responses repeat their input, which then only says that the operation has succeeded. */
function resultOf(file: string, call: HistoryEvent, answer: HistoryEvent): Json {
  const { value } = answer;
  if (answer.type !== 'ok' || call.f === 'release' || typeof value === 'boolean') return value;
  if (value === null || valueText(value) === valueText(call.value)) return true;
  if (call.f === 'acquire' && typeof value === 'number') return value;
  throw wrongValue(file, answer, call.f === 'acquire' ? 'true, false or a fencing token below 2^53' : 'true or false');
}

function converted(model: TimedModelName, input: TimedInput, invocation: Invocation): Invocation {
  const { call, answer } = invocation;
  const functions: readonly string[] = FUNCTIONS[model];
  if (!functions.includes(call.f)) {
    const message = `field f: this model has no operation ${call.f}; it has ${functions.join(', ')}; choose another model with --model`;
    throw misread(call.file ?? input.file, call.line, message);
  }
  const timed = (event: HistoryEvent, value: Json): HistoryEvent => ({
    ...event,
    value,
    fields: { ...event.fields, timeMs: timeMsOf(input, event) },
  });
  return {
    ...invocation,
    call: timed(call, subjectOf(input.file, model, call)),
    answer: answer && timed(answer, resultOf(input.file, call, answer)),
  };
}

function nodeOf({ call }: Invocation): string {
  const node = call.fields['node'];
  return typeof node === 'string' ? node : `process ${call.process}`;
}

function resultFrom(statement: string, breaches: readonly (Breach | undefined)[], whyUndecided: Undecided | undefined): WeakResult {
  const found = breaches.filter((breach) => breach !== undefined);
  const common = {
    statement: found[0]?.rule ?? statement,
    violations: found.map(({ finding }) => finding),
    allowed: [],
    whyOrderIsNotEnough: undefined,
  };
  if (found.length > 0) return { verdict: 'no', ...common };
  return whyUndecided === undefined ? { verdict: 'yes', ...common } : { verdict: 'unknown', whyUndecided, ...common };
}

function checkLocks(history: TimedHistory, terms: LockTerms): WeakResult {
  const locks = [...byValue(history.invocations, ({ call }) => call.fields['key'] ?? null).values()].map((invocations) => ({
    ...history,
    invocations,
  }));
  const uncontended = { reason: 'nobody asked for the lock while it was certainly taken', remedy: 'Let clients compete for it.' };
  return resultFrom(
    'the lock has no more holders than permits',
    locks.map((lock) => checkLeases(lock, terms, '--lease-ms')),
    locks.some((lock) => wasContended(lock, terms)) ? undefined : uncontended,
  );
}

function whyRateIsUndecided(history: TimedHistory, { windowMs }: RateTerms): Undecided | undefined {
  if (certainMs(windowMs, history) === 0)
    return { reason: 'a window is no longer than the error of clocks', remedy: 'Test with a longer window.' };
  const hasRejected = history.invocations.some((one) => hasFailed(one) || (hasSucceeded(one) && one.answer.value === false));
  return hasRejected ? undefined : { reason: 'no request was rejected', remedy: 'Send more requests than the limit admits.' };
}

/** Reports the first violation of each lock, or of the limit. Throws UsageError for an unknown operation, or a field of the wrong type. */
export function checkTimed(model: TimedModel, input: TimedInput): WeakResult {
  const invocations = input.invocations.map((one) => converted(model.name, input, one)).sort((a, b) => a.callAt - b.callAt);
  const history: TimedHistory = { invocations, clockErrorMs: input.clockErrorMs, nodeOf };
  if (model.name === 'lock') return checkLocks(history, model);
  return resultFrom('no window admits more than the limit', [checkRate(history, model)], whyRateIsUndecided(history, model));
}
