/** Names two causes that hide behind many kinds of finding: a failed commit that was ignored, and a write outside its transaction. */
import type { RaceStep } from './report/races-report.js';
import { joined } from '../../src/races/access.js';
import { isAccepted } from '../../src/races/judge/statuses.js';
import type { Message } from '../../src/races/observation.js';
import { patternOf } from '../../src/races/sources.js';
import { type OutsideWrite, shareDatabase, splitsOf } from '../../src/races/transactions.js';
import { type Advice, type Diagnosis, type Objection, quoted } from '../../src/races/trials/planned-trial.js';
import { FOR_IGNORED_COMMIT, forOutsideWrite, ignoredFailure, ownMessagesOf } from '../../src/races/trials/remedies.js';
import { concerns } from './steps.js';

/** Kinds that arise when writes commit separately. */
const OF_SEPARATE_COMMITS: readonly string[] = [
  'partial write',
  'half done until retried',
  'entry outside the transaction',
  'unfinished after a failure',
  'rule broken by a failure',
  'race',
  'visible intermediate state',
  'write outside the transaction',
];
/** Kinds that arise when a transaction waits for a second connection. They have no wrong data. */
const OF_WAITING: readonly string[] = ['no response', 'exhausted pool'];
const WRITES_SHOWN_MAX = 3;

interface Diagnosed extends Diagnosis {
  /** Where the state is wrong. */
  readonly sources: readonly string[];
}

function ofIgnoredRollback({ culprit, sources }: Diagnosed, objection: Objection, steps: readonly RaceStep[]): Advice | undefined {
  // If only the responses differ from a serial order, any write may be the lost one.
  const data = sources.length === 0 && objection.expected.length > 0 ? [...culprit.writes] : sources;
  const failed = steps.find(({ request, isRolledBack, status }, at) => {
    const results = objection.outcome.results.filter((result) => result.status === status);
    if (isRolledBack !== true || results.length === 0 || !results.every(isAccepted)) return false;
    const workIn = (some: readonly RaceStep[]): readonly string[] =>
      some.flatMap((step) => (step.request === request && data.some((one) => concerns(step, one)) ? [patternOf(step.subject ?? '')] : []));
    const undone = workIn(steps.slice(0, at + 1));
    // A request that sends a statement again may be repeating its transaction.
    return undone.length > 0 && !workIn(steps.slice(at + 1)).some((statement) => undone.includes(statement));
  });
  if (failed?.status === undefined) return undefined;
  const what = `${quoted(failed.subject ?? '')} failed`;
  const check = failed.isError === true ? '' : ` Here the server has raised no error, and has only replied ${failed.result}.`;
  return { reason: ignoredFailure(what, failed.request, failed.status), remedy: FOR_IGNORED_COMMIT + check };
}

function sentenceOf({ write, when, hasOwnTransaction }: OutsideWrite): string {
  // The commands of MongoDB belong to a transaction by their session.
  const meanwhile = write.collections === undefined ? 'on another connection' : 'without its session';
  const place = { before: 'before it began', during: meanwhile, after: 'after it ended' }[when];
  return `A write ran outside the transaction, ${hasOwnTransaction ? 'in a second transaction ' : ''}${place}: ${quoted(write.text)}`;
}

function ofOutsideWrite({ kind, culprit, sources, remedy }: Diagnosed): Advice | undefined {
  const isCause = OF_SEPARATE_COMMITS.includes(kind);
  const areWrong = (writes: readonly Message[]): boolean => sources.some((source) => joined(writes).writes.has(source));
  for (const { inside, outside } of splitsOf(ownMessagesOf(culprit))) {
    const wrong = outside.filter(({ write }) => areWrong([write]));
    // The nearest serial state may be the one that has the outside write, and lacks the transaction.
    const mayBeAny = OF_WAITING.includes(kind) || (isCause && (areWrong(inside) || sources.length === 0));
    const suspects = wrong.length === 0 && mayBeAny ? outside : wrong;
    const during = suspects.filter(({ when }) => when === 'during');
    const named = during.length === 0 && isCause ? suspects : during;
    if (named.length === 0) continue;
    const reason = [...new Set(named.map(sentenceOf))].slice(0, WRITES_SHOWN_MAX).join('\n');
    // A transaction without writes may only hold a lock, while the request commits a claim before its call.
    const mayBeMeant = inside.length === 0 && culprit.touches.some(({ protocol, isWrite }) => protocol === 'call' && isWrite);
    if (!isCause || during.length === 0 || mayBeMeant) return { reason, remedy };
    const writes = during.map(({ write }) => write);
    return { reason, remedy: shareDatabase([...inside, ...writes]) ? forOutsideWrite(writes) : '' };
  }
  return undefined;
}

/** @param steps those of the recorded trial, which alone show what the servers have replied */
export function adviceOf(cause: Diagnosed, objection: Objection | undefined, steps: readonly RaceStep[]): Advice {
  if (cause.reason !== undefined) return cause;
  const hasConflict = steps.some(({ isError, isRolledBack }) => isError === true || isRolledBack === true);
  if (cause.kind === 'unhandled conflict' && !hasConflict) return { remedy: '' };
  return (objection && ofIgnoredRollback(cause, objection, steps)) ?? ofOutsideWrite(cause) ?? cause;
}
