/**
 * Groups suspicions by their cause. A race is attributed to the request whose code has the gap. Two suspicions have one
 * cause if they have the same route, are both races or both interruptions, and concern the same data.
 */
import type { RaceFinding } from '../../../reports/races-report.js';
import type { Comparer } from '../../../src/races/comparer.js';
import { compare } from '../../../src/races/comparison.js';
import { type Objection, PROBLEMS } from '../../../src/races/judge.js';
import { isOverlapping } from '../../../src/races/plan.js';
import type { Observed } from '../../../src/races/scenario.js';
import type { Experiment } from './experiments.js';
import { type Diagnosis, diagnose, type Kind, remedyOf } from './kinds.js';
import type { Profile } from './profile.js';
import type { Recorded } from './races-worker.js';

export interface Suspicion {
  readonly experiment: Experiment;
  readonly observed: Observed;
  /** Undefined if the run did not come to its end. */
  readonly objection: Objection | undefined;
}

/** A finding before it is saved. Its `count` and `alsoWith` still grow. */
export interface Found {
  readonly finding: Omit<RaceFinding, 'count' | 'alsoWith'> & { count: number; readonly alsoWith: string[] };
  readonly recorded: Recorded;
}

interface Cause extends Diagnosis {
  readonly level: RaceFinding['level'];
  readonly isRace: boolean;
  /** The routes that may have the bug. */
  readonly routes: readonly string[];
}

const MESSAGE_LENGTH_MAX = 70;
/** Kinds whose remedy fixes no other kind. */
const SEPARATE: readonly Kind[] = ['repeated despite its idempotency key', 'lock left behind'];
/** Warnings that no other warning explains. */
const OF_REJECTIONS: readonly Kind[] = ['unhandled conflict', 'write after a rejection'];

export const levelOf = ({ objection }: Pick<Suspicion, 'objection'>): RaceFinding['level'] =>
  objection === undefined ? 'error' : PROBLEMS[objection.problem].level;

function causeOf({ experiment, observed, objection }: Suspicion, comparer: Comparer): Cause {
  const { trial, profiles } = experiment;
  const isAttributed = trial.sent.length < 3 && trial.sent[0]?.holdAt !== undefined;
  const diagnosis: Diagnosis =
    objection === undefined
      ? { kind: observed.run.verdict === 'crash' ? 'crash' : 'no response', culprit: profiles[0] as Profile, sources: [] }
      : diagnose(experiment, objection, comparer);
  return {
    ...diagnosis,
    level: levelOf({ objection }),
    isRace: trial.kind === 'concurrent',
    routes: (isAttributed && diagnosis.kind !== 'race' ? [diagnosis.culprit] : profiles).map(({ route }) => route),
  };
}

function explains(known: Cause, cause: Cause): boolean {
  const isAlike = known.kind === cause.kind;
  if (!known.routes.some((route) => cause.routes.includes(route))) return false;
  if ([known, cause].some(({ kind }) => SEPARATE.includes(kind))) return isAlike;
  // Writes without a transaction also show as races.
  if (known.kind === 'partial write' && ['race', 'visible intermediate state', 'read after the write'].includes(cause.kind)) return true;
  if (known.isRace !== cause.isRace) return isAlike;
  if (cause.level === 'warning')
    return isAlike || known.level === 'error' || ![known, cause].some(({ kind }) => OF_REJECTIONS.includes(kind));
  if (known.level === 'warning' || (!isAlike && [known.kind, cause.kind].includes('crash'))) return false;
  return (
    isAlike || known.sources.length === 0 || cause.sources.length === 0 || known.sources.some((source) => cause.sources.includes(source))
  );
}

function howOf({ experiment: { trial, profiles }, observed, objection }: Suspicion): string {
  const [first, ...others] = trial.sent;
  const shown = (signature: string): string => {
    const text = profiles[0]?.result.messages.find((one) => one.signature === signature)?.text ?? signature;
    return `\`${text.length <= MESSAGE_LENGTH_MAX ? text : `${text.slice(0, MESSAGE_LENGTH_MAX)}...`}\``;
  };
  const names = others.map(({ name }) => (name === first?.name ? `another ${name}` : name)).join(' and ');
  const race =
    first?.holdAt === undefined
      ? `${first?.name} ran together with ${names}`
      : isOverlapping(trial.sent)
        ? `${first.name} ran ${shown(first.holdAt.signature)} at the same time as a statement of ${names}`
        : `${first.name} was held before ${first.holdsReply === true ? 'the reply to ' : ''}${shown(first.holdAt.signature)} while ${names} ran`;
  const lost =
    trial.kind === 'lose' && trial.lostAt !== undefined ? `lost the response to ${shown(trial.lostAt.signature)}` : 'lost its client';
  const killed = 'worker' in trial ? `was interrupted by a kill of the host ${trial.worker}` : 'was killed halfway';
  const interruption =
    trial.kind === 'serial' ? 'was sent again with the same key, as after a lost response' : trial.kind === 'kill' ? killed : lost;
  const start =
    trial.kind === 'concurrent' ? `${race}${trial.instances === 2 ? ' on a second instance' : ''}` : `${first?.name} ${interruption}`;
  const edge = trial.before.length === 0 ? '' : `After ${trial.before.length} earlier ${trial.before.length === 1 ? 'one' : 'ones'}, `;
  const { reason = observed.run.pending.join('; ') } = observed.run;
  return `${edge}${start}. ${objection === undefined ? reason.split('\n').slice(0, 3).join('\n') : `${trial.kind === 'concurrent' ? 'They' : 'It'} ${PROBLEMS[objection.problem].says}.`}`;
}

/**
 * The first suspicion with a cause is the one reported. One on two instances would suggest that a single instance is safe, so one that shows
 * the same on a single instance goes before it. A request that races with itself reads best without a hold, which is its last trial.
 */
export function singleInstanceFirst(suspicions: readonly Suspicion[], comparer: Comparer): readonly Suspicion[] {
  const keys = new Map(
    suspicions.map((one) => {
      const { level, kind, culprit, routes } = causeOf(one, comparer);
      return [one, JSON.stringify([level, kind, culprit.name, [...new Set(routes)]])];
    }),
  );
  const single = new Map(suspicions.filter(({ experiment }) => experiment.trial.instances === 1).map((one) => [keys.get(one), one]));
  return [
    ...new Set(suspicions.flatMap((one) => (one.experiment.trial.instances === 1 ? [one] : [single.get(keys.get(one)) ?? one, one]))),
  ];
}

export class Findings {
  readonly all: Found[] = [];
  readonly #causes = new Map<Found, Cause>();
  /** Warnings wait for the end, since an error may explain them. */
  readonly #waiting: Suspicion[] = [];

  /** False for a warning, which is kept for `warnings`, and for an error with a known cause, which is counted there. */
  isNewError(suspicion: Suspicion, comparer: Comparer): boolean {
    if (causeOf(suspicion, comparer).level === 'error') return this.isDue(suspicion, comparer);
    this.#waiting.push(suspicion);
    return false;
  }

  /** Those that name one request come first, and explain the others. */
  warnings(): readonly Suspicion[] {
    const rank = ({ experiment: { trial }, objection }: Suspicion): number =>
      2 * Number(trial.sent.length > 2 || (trial.kind === 'concurrent' && trial.sent[0]?.holdAt === undefined)) +
      Number(objection?.problem === 'bodies');
    return this.#waiting.splice(0).sort((a, b) => rank(a) - rank(b));
  }

  /** Whether it needs a finding of its own. Otherwise it is counted with the one that explains it. */
  isDue(suspicion: Suspicion, comparer: Comparer): boolean {
    const cause = causeOf(suspicion, comparer);
    const [{ finding } = {}] = [...this.#causes].find(([, known]) => explains(known, cause)) ?? [];
    if (finding === undefined) return true;
    finding.count++;
    const { sent } = suspicion.experiment.trial;
    // A third request may be a bystander.
    for (const { name } of sent.length > 2 ? [] : sent)
      if (![...finding.requests, ...finding.alsoWith].includes(name)) finding.alsoWith.push(name);
    return false;
  }

  add(suspicion: Suspicion, recorded: Recorded, comparer: Comparer): Found {
    const { experiment, objection } = suspicion;
    const cause = causeOf(suspicion, comparer);
    const { level, kind, culprit } = cause;
    const name = `${kind.replaceAll(' ', '-')}/${culprit.name}`;
    const nth = this.all.filter(({ finding }) => finding.id.replace(/#\d+$/, '') === name).length + 1;
    const finding = {
      id: nth === 1 ? name : `${name}#${nth}`,
      level,
      kind,
      requests: [culprit, ...experiment.profiles.toSpliced(experiment.profiles.indexOf(culprit), 1)].map((one) => one.name),
      how: howOf(suspicion),
      steps: recorded.steps,
      outcomes: objection === undefined ? [] : compare(experiment.trial, objection, comparer),
      remedy: remedyOf(cause),
      count: 1,
      alsoWith: [],
    };
    const found = { finding, recorded };
    this.all.push(found);
    this.#causes.set(found, cause);
    return found;
  }
}
