/**
 * Failures of a user's actors that reach no client: those of reminders, `onDeactivate` and `onEnd`. A programming error or a failed assertion fails the
 * run. Others are caveats, because throwing is how a reminder asks for another attempt.
 */
import type { Tracer } from '../../src/core/ports.js';
import type { Environment } from '../../src/core/environment.js';
import { isProgrammingError } from '../../src/core/programming-errors.js';
import { keepEvidence, placeEvidence } from '../../src/simulation-api/checks.js';
import { isAssertion } from '../../src/simulation-api/error-rule.js';
import { keepBeside } from '../../src/simulation-api/simulation-events.js';
import type { Caveat } from '../../src/core/run.js';
import { UnknownFieldError } from '../../src/kelpie/actor/state-schema.js';
import { isRetriable, type KelpieErrorData } from '../../src/kelpie/values/errors.js';
import type { ActorRef } from '../../src/kelpie/values/ids.js';

export type ReportUnseen = (actor: ActorRef, code: keyof typeof EFFECTS, error: KelpieErrorData) => void;

const MESSAGE_LENGTH_MAX = 200;

const EFFECTS = {
  onReminder: 'Its changes were undone, and the reminder runs again later',
  onDeactivate: 'Its changes were undone',
  onEnd: 'The activation ended all the same',
} as const;

/** Ignores the errors that faults cause, as the operations of clients do. */
export const unseenErrors =
  (caveat: (caveat: Caveat) => void): ReportUnseen =>
  ({ namespace, key }, hook, { code, message, unsure }) => {
    // `onEnd` has no context, so Kelpie's faults cause none of its errors.
    if (hook !== 'onEnd' && (isRetriable(code) || unsure === true)) return;
    // Without ids and numbers, so that a storm lists the same error of many actors and runs once.
    const error = `${code}: ${message
      .replaceAll(key, `${namespace}:ID`)
      .replace(/\s+/g, ' ')
      .replace(/[\w-]*\d[\w-]*/g, '#')
      .slice(0, MESSAGE_LENGTH_MAX)}`;
    caveat({
      id: `failed-hook/${namespace}/${hook}/${error}`,
      text: `${hook} of ${namespace} failed (${error}). ${EFFECTS[hook]}. No client sees this error, so it fails no run; assert the hook's effect in 'check'.`,
    });
  };

/** Fails the run, at the first of these errors whose stack has a line of the user. */
export type FailAt = (check: string, expected: string, seen: string, ...at: readonly (Error | undefined)[]) => void;

export const failingAt =
  (tracer: Tracer, environment: Environment | undefined): FailAt =>
  (check, expected, seen, ...at) => {
    const failure = { type: 'check.failed', check, expected, seen } as const;
    const all = at.flatMap((error) => (error === undefined ? [] : { error, evidence: placeEvidence(environment, error) }));
    const found = all.find(({ evidence }) => evidence.place !== undefined) ?? all[0];
    if (found !== undefined) {
      keepEvidence(failure, found.evidence);
      keepBeside(failure, { stack: found.error.stack ?? '' });
    }
    tracer.emit(failure);
  };

/** No further attempt repairs a mistake in the code. */
export const isMistake = (error: unknown, environment: Environment | undefined): boolean =>
  isAssertion(error) || error instanceof UnknownFieldError || isProgrammingError(error, environment?.placeOf);

export type JudgeThrown = (actor: ActorRef, hook: string, error: unknown) => void;

/** The errors of operations and of `onActivate` reach a client. */
export const failingOnMistakes =
  (fail: FailAt, environment: Environment | undefined): JudgeThrown =>
  ({ namespace }, hook, error) => {
    if (!Object.hasOwn(EFFECTS, hook) || !isMistake(error, environment)) return;
    const seen = `${hook} of ${namespace} threw ${String(error)}`;
    fail('hooks-have-no-mistakes', 'a hook has no programming error, and its assertions hold', seen, error as Error);
  };
