/**
 * Groups suspicions by their cause. A race is attributed to the request whose code has the gap. Two suspicions have one
 * cause if they have the same handler, are both races or both interruptions, and concern the same data.
 */
import type { RaceFinding } from './report/races-report.js';
import { canonical } from '../../src/core/trace.js';
import { compare } from '../../src/races/comparison.js';
import { describedName } from '../../src/races/derived-requests.js';
import { type Change, changesBetween } from '../../src/races/judge/changes.js';
import type { Comparer } from '../../src/races/judge/comparer.js';
import type { Sides } from '../../src/races/judge/comparing.js';
import { Judge } from '../../src/races/judge/judge.js';
import type { Profile } from '../../src/races/profile.js';
import { setupPointIn } from '../../src/races/setup-points.js';
import { isRead, patternOf } from '../../src/races/sources.js';
import type { Trial } from '../../src/races/trial.js';
import { isOfFullDisk } from '../../src/races/trials/full-disk.js';
import { diagnoseKnown } from '../../src/races/trials/known-problem.js';
import { trialKindOf } from '../../src/races/trials/lookup.js';
import { SCHEDULE_KIND } from '../../src/races/trials/participants/schedule.js';
import {
  assumptionOf,
  type Diagnosis,
  levelOf,
  type PlannedTrial,
  statedLevelOf,
  type TrialResult,
} from '../../src/races/trials/planned-trial.js';
import { FOR_CRASH, FOR_NO_RESPONSE } from '../../src/races/trials/remedies.js';
import { adviceOf } from './advice.js';
import type { Saved } from './report-of.js';
import type { Recorded } from './running/order.js';
import { explainsBreach } from './search/declared-rules.js';
import { codeOf } from './same-code.js';
import { cellsOf, gapOf, handlerOf, haveOtherData, haveOtherSubjects, shareHandler, type Site } from './sites.js';

/** A finding before it is saved. Its `count` and `alsoWith` still grow. */
export interface Found extends Saved {
  readonly finding: Omit<RaceFinding, 'count' | 'alsoWith'> & { count: number; readonly alsoWith: string[] };
  readonly recorded: Recorded;
  readonly round: number;
  /** Of the trial that it shows. */
  readonly key: string;
  readonly cause: Likeness;
}

/** The options with which a finding would pass. */
export type Declaration = Pick<RaceFinding, 'bestEffort' | 'looseResponses' | 'rejections'>;

interface Cause extends Diagnosis {
  readonly level: RaceFinding['level'];
  /** Whether its trial rests on an assumption. It is grouped by `level` all the same, and shown as a warning. */
  readonly isAssumed?: true;
  /** The reverse: it is grouped as a warning, and shown as an error. */
  readonly isRaised?: true;
  readonly sources: readonly string[];
  readonly isRace: boolean;
  /** The routes that may have the bug. */
  readonly routes: readonly string[];
  /** A finding of this route about the same data explains it too. It explains none of that route. */
  readonly otherRoute?: string | undefined;
  /** A stored shard may have none. */
  readonly site?: Site | undefined;
}

/** What decides whether one cause explains another. */
export type Likeness = Pick<
  Cause,
  'kind' | 'group' | 'scope' | 'level' | 'isAssumed' | 'isRaised' | 'sources' | 'isRace' | 'routes' | 'otherRoute' | 'site' | 'rule'
>;

/** Learns what becomes of each suspicion. */
export interface FindingsObserver {
  onDeferred(warning: TrialResult): void;
  onExplained(suspicion: TrialResult, cause: Likeness, by: Found): void;
  onAdded(suspicion: TrialResult, found: Found): void;
}

/** Kinds whose remedy fixes no other kind. */
const SEPARATE: readonly string[] = ['repeated despite its idempotency key', 'lock left behind'];
/** Warnings that no other warning explains. */
const OF_REJECTIONS: readonly string[] = ['unhandled conflict', 'write after a rejection'];

/** The wrong state beside each serial one, without the cells that may differ. */
export function sidesOf({ planned, objection }: TrialResult, comparer: Comparer): readonly Sides[] {
  if (objection === undefined) return [];
  const judge = new Judge(comparer, objection.expected);
  const hasAttempts = !trialKindOf(planned.trial).isRace && objection.problem.isDeclarable !== true;
  const serials = objection.expected.flatMap(({ outcomes }) => outcomes);
  return serials.map(({ state }) => judge.excused({ own: objection.outcome.state, serial: state }, { hasAttempts }));
}

/** Where the state differs from the nearest serial one. */
export function wrongSourcesOf(result: TrialResult, comparer: Comparer): readonly string[] {
  const differences = sidesOf(result, comparer).map(({ own, serial }) => comparer.differing(own, serial));
  return result.objection?.sources ?? differences.toSorted((a, b) => a.length - b.length)[0] ?? [];
}

/** How the state differs from the nearest serial one. GET responses repeat stored data, so they count only without that. */
function wrongChangesOf(result: TrialResult, comparer: Comparer): readonly Change[] {
  const differences = sidesOf(result, comparer).map(({ own, serial }) => changesBetween(serial, own, comparer));
  const [nearest = []] = differences.toSorted((a, b) => a.length - b.length);
  const stored = nearest.filter(({ source }) => !isRead(source));
  return stored.length > 0 ? stored : nearest;
}

function diagnosisOf({ planned, objection, failure }: TrialResult, sources: readonly string[]): Diagnosis {
  if (objection !== undefined && isOfFullDisk(objection.problem)) return diagnoseKnown(planned, objection);
  if (objection !== undefined) return trialKindOf(planned.trial).diagnose(planned, objection, sources);
  const culprit = planned.profiles[0] as Profile;
  if (failure?.crash !== undefined) return { ...failure.crash, culprit };
  return failure?.isCrash === true
    ? {
        kind: 'crash',
        culprit,
        remedy: FOR_CRASH,
        subject: patternOf(failure.reason.split('\n')[0] ?? '').replace(/^.*?(?=\w*Error\b)/, ''),
      }
    : { kind: 'no response', culprit, remedy: FOR_NO_RESPONSE };
}

function causeOf(suspicion: TrialResult, comparer: Comparer): Cause {
  const { trial, profiles } = suspicion.planned;
  const sources = wrongSourcesOf(suspicion, comparer);
  const diagnosis = diagnosisOf(suspicion, sources);
  const isAttributed = trial.sent.length < 3 && trial.sent[0]?.holdAt !== undefined && diagnosis.kind !== 'race';
  const { culprit, alternative, subject } = diagnosis;
  const { isRace } = trialKindOf(trial);
  const suspects = isAttributed ? [culprit] : profiles;
  // Two starts or a burst have no gap between a read and a write, and one remedy fixes all their data.
  const hasGap = isRace && (diagnosis.scope === undefined || subject !== undefined);
  const changes = hasGap ? wrongChangesOf(suspicion, comparer) : [];
  const holdAt = culprit === profiles[0] ? trial.sent[0]?.holdAt : undefined;
  return {
    ...diagnosis,
    sources,
    level: statedLevelOf(suspicion) ?? 'warning',
    ...(assumptionOf(suspicion) !== undefined && { isAssumed: true }),
    ...(suspicion.objection?.isRaised === true && { isRaised: true }),
    isRace,
    routes: suspects.map(({ route }) => route),
    ...(alternative && { otherRoute: alternative.route }),
    site: {
      handlers: [...suspects, alternative ?? []].flat().map((profile) => handlerOf(profile, sources)),
      ...(suspects.every((one) => one === culprit) ? gapOf(culprit, holdAt, changes) : { cells: cellsOf(changes) }),
      subject,
    },
  };
}

function isElsewhere({ site: known }: Likeness, { site, scope, level }: Likeness): boolean {
  if (known === undefined || site === undefined || scope === 'service') return false;
  return !shareHandler(known, site) || haveOtherSubjects(known, site) || (level === 'error' && haveOtherData(known, site));
}

function variesWith(known: Likeness, { sources }: Likeness): boolean {
  return sources.length > 0 && sources.every((source) => known.sources.includes(source));
}

function shownLevelOf({ level, isAssumed, isRaised }: Likeness): RaceFinding['level'] {
  if (isAssumed === true) return 'warning';
  return isRaised === true ? 'error' : level;
}

export function explains(known: Likeness, cause: Likeness): boolean {
  // A warning must not hide an error.
  if (known.isAssumed === true && cause.isAssumed !== true && cause.level === 'error') return false;
  if (cause.isRaised === true && shownLevelOf(known) === 'warning') return false;
  if ((known.rule ?? cause.rule) !== undefined) return explainsBreach(known, cause);
  // Data that varies by the schedule alone does so in every trial of its request.
  if (known.kind === SCHEDULE_KIND && cause.kind !== SCHEDULE_KIND) return variesWith(known, cause);
  if ([known.scope, cause.scope].includes('dependency'))
    return (
      known.kind === cause.kind && known.site?.subject === cause.site?.subject && (known.level === 'error' || cause.level === 'warning')
    );
  if (isElsewhere(known, cause)) return false;
  const isAlike = (known.group ?? known.kind) === (cause.group ?? cause.kind);
  const sharesData = known.sources.some((source) => cause.sources.includes(source));
  const sharesRoute = known.routes.some((route) => cause.routes.includes(route) || (sharesData && route === cause.otherRoute));
  if (cause.scope !== 'service' && !sharesRoute) return false;
  if ((known.scope ?? cause.scope) !== undefined) return isAlike && (known.level === 'error' || cause.level === 'warning');
  if ([known, cause].some(({ kind }) => SEPARATE.includes(kind))) return isAlike;
  // Writes without a transaction also show as races.
  if (known.kind === 'partial write' && ['race', 'visible intermediate state', 'read after the write'].includes(cause.kind))
    return cause.level === 'warning' || sharesData || cause.sources.every(isRead);
  if (known.isRace !== cause.isRace) return isAlike;
  if (cause.level === 'warning')
    return isAlike || known.level === 'error' || ![known, cause].some(({ kind }) => OF_REJECTIONS.includes(kind));
  if (known.level === 'warning' || (!isAlike && [known.kind, cause.kind].includes('crash'))) return false;
  return isAlike || known.sources.length === 0 || cause.sources.length === 0 || sharesData;
}

function startOf({ before, sent, kind }: Trial): string {
  if (before.length === 0) return '';
  const setupPoint = setupPointIn(before);
  if (setupPoint !== undefined) return `On the data from before request ${setupPoint} of setUp, `;
  if (kind === 'job') return `${before.join(', ')} was sent first. `;
  const areRepetitions = sent.every(({ name }) => before.includes(name));
  return `After ${areRepetitions ? `${before.length} earlier ${before.length === 1 ? 'one' : 'ones'}` : before.join(', ')}, `;
}

function howOf({ planned, objection, failure }: TrialResult): string {
  const kind = trialKindOf(planned.trial);
  const [first = '', ...further] = failure?.reason.split('\n', 3) ?? [];
  const result =
    // A stack repeats the message above its frames.
    (failure && [first, ...further.filter((line) => !first.includes(line))].join('\n')) ??
    `${kind.isRace && objection?.problem.isOfOne !== true ? 'They' : 'It'} ${objection?.problem.says}.`;
  return `${startOf(planned.trial)}${kind.describe(planned)}. ${result}`;
}

/**
 * The first suspicion with a cause is the one reported. One on two instances would suggest that a single instance is safe, so one that shows
 * the same on a single instance goes before it. A request that races with itself reads best without a hold, which is its last trial.
 */
export function singleInstanceFirst(suspicions: readonly TrialResult[], comparer: Comparer): readonly TrialResult[] {
  const keys = new Map(
    suspicions.map((one) => {
      const { level, kind, culprit, routes } = causeOf(one, comparer);
      return [one, JSON.stringify([level, kind, culprit.name, [...new Set(routes)]])];
    }),
  );
  const single = new Map(suspicions.filter(({ planned }) => planned.trial.instances === 1).map((one) => [keys.get(one), one]));
  return [...new Set(suspicions.flatMap((one) => (one.planned.trial.instances === 1 ? [one] : [single.get(keys.get(one)) ?? one, one])))];
}

/** The beginning of the id of a finding that any route can show, which is named after the first that does. Undefined for one of a single route. */
export function sharedIdOf(suspicion: TrialResult, comparer: Comparer): string | undefined {
  const { kind, scope } = causeOf(suspicion, comparer);
  return scope === 'service' || scope === 'dependency' ? `${kind.replaceAll(' ', '-')}/` : undefined;
}

export const keyOf = ({ trial, faults = [] }: PlannedTrial): string => canonical([trial, faults]);

/** Those that a declaration would make errors come first, then those that name one request. They explain the others. */
export function rankOfWarning(warning: TrialResult): number {
  if (statedLevelOf(warning) === 'error') return 0;
  const { trial } = warning.planned;
  const namesSeveral = trial.sent.length > 2 || (trialKindOf(trial).isRace && trial.sent[0]?.holdAt === undefined);
  return 1 + 2 * Number(namesSeveral) + Number(warning.objection?.problem.isVague === true);
}

/** The second finding with one name ends in `#2`. */
export function numbered(id: string, taken: readonly string[]): string {
  let free = id;
  for (let nth = 2; taken.includes(free); nth++) free = `${id}#${nth}`;
  return free;
}

export const takenIds = (all: readonly Saved[]): readonly string[] =>
  all.flatMap(({ finding, reservedId }) => [finding.id, reservedId ?? finding.id]);

export const reservedIds = (all: readonly Saved[]): readonly string[] => all.map(({ finding, reservedId }) => reservedId ?? finding.id);

/** After a fix, an id passes to the next finding with that kind and request. This one names the data too, so it stays with its bug. */
function exactIdOf(id: string, { level, site, rule }: Cause): string {
  if (rule !== undefined && level === 'error') return id;
  const details = level === 'warning' ? [level, site?.subject ?? []] : [site?.subject ?? [], site?.cells ?? []];
  return `${id}@${details.flat().join() || level}`;
}

export class Findings {
  readonly all: Found[] = [];
  /** The number of the round that is being played. */
  round = 0;
  observer: FindingsObserver | undefined;
  /** Warnings wait for the end, since an error may explain them. */
  readonly #waiting: TrialResult[] = [];

  /** False for a warning, which is kept for `warnings`, and for an error with a known cause, which is counted there. */
  isNewError(suspicion: TrialResult, comparer: Comparer): boolean {
    if (levelOf(suspicion) === 'error') return this.isDue(suspicion, comparer);
    // It is assessed again, so its serial runs need not stay in memory.
    this.#waiting.push({ ...suspicion, objection: suspicion.objection && { ...suspicion.objection, expected: [] } });
    this.observer?.onDeferred(suspicion);
    return false;
  }

  get waiting(): readonly TrialResult[] {
    return this.#waiting;
  }

  warnings(): readonly TrialResult[] {
    return this.#waiting.splice(0).sort((a, b) => rankOfWarning(a) - rankOfWarning(b));
  }

  /** Whether it needs a finding of its own. Otherwise it is counted with the one that explains it. */
  isDue(suspicion: TrialResult, comparer: Comparer): boolean {
    const cause = causeOf(suspicion, comparer);
    const known = this.all.find((found) => explains(found.cause, cause));
    if (known === undefined) return true;
    this.observer?.onExplained(suspicion, cause, known);
    const { finding, key } = known;
    if (key !== keyOf(suspicion.planned)) finding.count++;
    const { sent } = suspicion.planned.trial;
    // A third request may be a bystander.
    for (const { name } of sent.length > (cause.rule === undefined ? 2 : 1) ? [] : sent)
      if (![...finding.requests, ...finding.alsoWith].includes(name)) finding.alsoWith.push(name);
    return false;
  }

  add(suspicion: TrialResult, recorded: Recorded, comparer: Comparer, declaration: Declaration | undefined): Found {
    const { planned, objection } = suspicion;
    const cause = causeOf(suspicion, comparer);
    const { kind, culprit, refines } = cause;
    const idOf = (ofKind: string): string => `${ofKind.replaceAll(' ', '-')}/${cause.rule ?? describedName(culprit.name)}`;
    const steps = recorded.recording?.steps ?? [];
    const { reason = '', remedy } = adviceOf(cause, objection, steps);
    const finding = {
      id: numbered(idOf(kind), takenIds(this.all)),
      exactId: exactIdOf(idOf(kind), cause),
      level: shownLevelOf(cause),
      kind,
      requests: [culprit, ...planned.profiles.toSpliced(planned.profiles.indexOf(culprit), 1)].map((one) => one.name),
      how: `${howOf(suspicion)}\n${reason}`.trimEnd(),
      steps,
      outcomes: objection === undefined ? [] : compare(planned.trial, objection, comparer),
      remedy: `${remedy} ${assumptionOf(suspicion) ?? ''}`.trim(),
      ...declaration,
      count: 1,
      alsoWith: [],
    };
    const found = {
      finding,
      recorded,
      cause,
      reservedId: refines && numbered(idOf(refines), reservedIds(this.all)),
      code: codeOf(finding, cause),
      round: this.round,
      key: keyOf(planned),
    };
    this.all.push(found);
    this.observer?.onAdded(suspicion, found);
    return found;
  }
}
