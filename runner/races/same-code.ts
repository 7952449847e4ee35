/**
 * One handler may serve several routes, as `add` does for `/carts/:id/add` and `/guest/carts/:id/add`. The search tells findings apart by their
 * routes, since only a recorded run has lines. A report then shows those with the same lines as one.
 */
import type { RaceFinding, RaceStep } from './report/races-report.js';
import { canonical } from '../../src/core/trace.js';
import { shortName } from '../../src/races/derived-requests.js';
import { groupedBy, unique } from '../../src/races/judge/paths.js';
import type { Profile } from '../../src/races/profile.js';
import type { Site } from './sites.js';
import { concerns } from './steps.js';

/** The lines at which a request uses the wrong data. Undefined unless each such step has one. */
function linesOf(steps: readonly RaceStep[], name: string, sources: readonly string[]): readonly string[] | undefined {
  const own = steps.filter((step) => step.name === shortName(name));
  const lines = own.filter((step) => sources.some((source) => concerns(step, source))).map(({ source }) => source);
  return lines.length > 0 && lines.every((line) => line !== undefined) ? unique(lines).toSorted() : undefined;
}

/** What must be equal besides the lines. */
interface Cause {
  readonly kind: string;
  readonly isRace: boolean;
  readonly sources: readonly string[];
  readonly culprit: Pick<Profile, 'name' | 'writes'>;
  readonly site?: Pick<Site, 'cells' | 'subject'> | undefined;
  readonly rule?: string | undefined;
}

/** Undefined if the finding stands alone. */
export function codeOf({ level, steps }: Pick<RaceFinding, 'level' | 'steps'>, cause: Cause): string | undefined {
  const { kind, isRace, sources, culprit, site, rule } = cause;
  const lines = linesOf(steps, culprit.name, sources);
  // One trial may break two rules.
  if (lines === undefined || rule !== undefined) return undefined;
  // Two handlers may share the function that writes the wrong data, and each lack a transaction of its own around it.
  const written = isRace ? [] : [...culprit.writes].toSorted();
  return canonical([level, kind, sources, site?.cells ?? [], site?.subject ?? '', lines, written]);
}

export interface Located {
  readonly finding: RaceFinding;
  /** Equal for findings with the same kind, level, data and lines. */
  readonly code?: string | undefined;
}

function joined(first: RaceFinding, others: readonly RaceFinding[]): RaceFinding {
  if (others.length === 0) return first;
  const all = [first, ...others];
  const names = unique(all.flatMap(({ requests, alsoWith }) => [...requests, ...alsoWith]));
  const [accepted] = all.flatMap((one) => one.accepted ?? []);
  return {
    ...first,
    count: all.reduce((sum, { count }) => sum + count, 0),
    alsoWith: names.filter((name) => !first.requests.includes(name)),
    sameAs: others.map(({ id }) => id),
    ...(accepted !== undefined && { accepted }),
  };
}

/** The first finding with some code stands for the later ones. The id of any of them accepts it. */
export function oneOfEachCode(all: readonly Located[]): readonly RaceFinding[] {
  const groups = groupedBy(all, ({ code, finding }) => code ?? finding.id);
  return [...groups.values()].map(([first, ...others]) =>
    joined(
      first.finding,
      others.map(({ finding }) => finding),
    ),
  );
}
