/** Every operation with an effect runs twice and must compute the same, and some results of records are lost. No fault has to hit the right moment. */
import { describeEvent, type EventDescription } from '../../src/core/event-descriptions.js';
import type { Platform, Tracer } from '../../src/core/ports.js';
import { FORCED } from '../../src/kelpie/events/doubt.js';
import { kelpieEvents } from '../../src/kelpie/events/descriptions.js';
import type { KelpieEvent } from '../../src/kelpie/events/kelpie-events.js';
import { isObject } from '../../src/core/values.js';
import type { Computed, Rehearsal } from '../../src/kelpie/repeats/rehearsal.js';
import { asJson, type CodeEvent, shortJson } from './call-events.js';
import type { CodeLines, RunLines } from './code-lines.js';
import type { FailAt } from './unseen-errors.js';

const LOST_ONE_IN = 4;

const REMEDY = [
  'Kelpie repeats only Date, Temporal.Now, Math.random, randomUUID and what ctx gives',
  "Take any other value through ctx.record('name', null, () => value), and use the key that a record gets as an idempotency key",
  'Change the state after a record, not in its function',
  'If the difference is harmless, set failsOnCallMismatch: false',
].join('. ');

export interface RehearsalOptions {
  readonly platform: Pick<Platform, 'random' | 'tracer'>;
  readonly lines: CodeLines;
  readonly fail: FailAt;
  /** Whether a difference fails the run. */
  readonly compares: boolean;
  /** False while the speed of the cluster is measured. */
  isOn(): boolean;
}

export function rehearsals({ platform, lines, fail, compares, isOn }: RehearsalOptions): Rehearsal {
  const random = platform.random.fork('lost results');
  const emit = (event: CodeEvent): void => platform.tracer.emit(event);
  return {
    losesResult(actor, record) {
      if (!isOn() || !random.chance(1, LOST_ONE_IN)) return false;
      emit({ type: 'code.lost', actor, record });
      return true;
    },
    repeat(actor, operation, first) {
      if (!compares || !isOn()) return undefined;
      emit({ type: 'code.rehearsal', actor, operation });
      lines.rehearse(actor);
      return (second) => {
        const run = lines.runOf(actor);
        const path = run.hasListedReminders ? undefined : firstDifference(comparable(first), comparable(second));
        if (path === undefined) return;
        const [before, now] = [first, second].map((one) => shortJson(asJson(valueAt(comparable(one), path))) || 'nothing');
        const seen = `${operation} of ${actor} runs again and computes ${now} as ${path.join('.')}, where it had ${before}. ${REMEDY}`;
        fail(
          'repeats-compute-the-same',
          'an operation that runs again computes the same',
          seen,
          lineOf(run, path, valueAt(comparable(second), path)),
        );
      };
    },
  };
}

/** For events that say nothing new, and would crowd others out of a story. */
export const REPETITION: EventDescription<unknown> = { importance: 10, traits: ['routine'] };

const COMMIT_OF_REPEAT: EventDescription = {
  sentence: (...given) => `${kelpieEvents['commit.start']?.sentence?.(...given)}, after a forced repeat of all work outside of ctx.record`,
};

/** A run that the simulation forces takes no line of a story. That of its commit mentions it. */
export function withForcedRuns(tracer: Tracer): Tracer {
  const repeating = new Set<string>();
  const describe = (event: KelpieEvent): void => {
    if (event.type === 'rollback' && event.reason === FORCED) repeating.add(event.actor);
    if (!('actor' in event) || !repeating.has(event.actor ?? '')) return;
    if (event.type === 'invoke.start' || (event.type === 'rollback' && event.reason === FORCED)) describeEvent(event, REPETITION);
    if (event.type === 'commit.start') describeEvent(event, COMMIT_OF_REPEAT as EventDescription<unknown>);
    if (event.type === 'invoke.end') repeating.delete(event.actor);
  };
  return {
    count: (...given) => tracer.count(...given),
    emit(event, error) {
      describe(event as KelpieEvent);
      tracer.emit(event, error);
    },
  };
}

/** A difference in the state explains one in the result. */
const comparable = ({ error, state, kv, reminders, result }: Computed): unknown => asJson({ error, state, kv, reminders, result });

function firstDifference(one: unknown, other: unknown): readonly string[] | undefined {
  if (!isObject(one) || !isObject(other)) return one === other ? undefined : [];
  for (const name of new Set([...Object.keys(one), ...Object.keys(other)])) {
    const rest = firstDifference(Reflect.get(one, name), Reflect.get(other, name));
    if (rest !== undefined) return [name, ...rest];
  }
  return undefined;
}

const valueAt = (value: unknown, path: readonly string[]): unknown =>
  path.reduce((part, name): unknown => (isObject(part) ? Reflect.get(part, name) : undefined), value);

/** The line that has written this value, and otherwise that of the last call or record. */
function lineOf({ stateUses = [], writes, lastEffect }: RunLines, [part, ...path]: readonly string[], value: unknown): Error | undefined {
  if (part !== 'state') return writes?.get(`${part} ${path[0]}`) ?? lastEffect;
  // Each use has the state from before its line.
  return stateUses.findLast(({ state }) => firstDifference(valueAt(state, path), value) !== undefined)?.at ?? lastEffect;
}
