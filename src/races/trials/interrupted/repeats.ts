/**
 * Suppose `chat` calls a model and stores the reply. If it is killed between the two, its retry calls the model again. But so does a `chat` that is
 * simply sent twice, so the service has never promised one call. Only the description can say that it must.
 */
import { factsIn, sourcesOf } from '../../facts.js';
import type { Judge } from '../../judge/judge.js';
import type { Outcome } from '../../observation.js';
import { isCall, isRead } from '../../sources.js';
import type { Objection, PlannedTrial } from '../planned-trial.js';
import { INTERRUPTION_PROBLEMS } from './assess.js';

/** The same objection, with an assumption if only such calls are wrong. */
export function withRepeatsAssumed(objection: Objection, { trial, profiles: [profile] }: PlannedTrial, judge: Judge): Objection {
  if (objection.problem !== INTERRUPTION_PROBLEMS.retry || profile === undefined) return objection;
  if (profile.isRetried || profile.hasIdempotencyKey) return objection;
  const { outcome } = objection;
  const done = [trial.sent, [...trial.sent, ...trial.sent]];
  const [once, twice] = done.map((sent) => judge.outcomesOf(sent)[0]);
  if (once === undefined || twice === undefined) return objection;

  const countIn = ({ state }: Outcome, source: string): number => factsIn(state, source).length;
  const repeated = sourcesOf(outcome.state).filter(
    (source) => isCall(source) && countIn(once, source) < countIn(outcome, source) && countIn(outcome, source) <= countIn(twice, source),
  );
  // The outcome beside a recorded failure has no responses.
  const isLeftOut = (source: string): boolean => repeated.includes(source) || (isRead(source) && countIn(outcome, source) === 0);
  const leniency = { hasAttempts: true, isLeftOut };
  if (repeated.length === 0 || done.every((sent) => judge.findMatch(sent, outcome.state, leniency) === undefined)) return objection;
  const assumption = `This is a warning because ${profile.name} also repeats the call when it is sent twice. If clients retry it, add it to 'retried', which makes this an error.`;
  return { ...objection, assumption };
}
