/** Has TLC judge the steps of any number of runs. */
import type { Mapping } from '../../../src/core/mapping.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { libraryOf } from '../model-checkers/tla-library.js';
import { findTlc } from '../model-checkers/tlc.js';
import { explainAll } from './explain.js';
import type { Outcome, SpecSteps } from './follow.js';
import { followAll, linesUpTo } from './follow-all.js';
import { followerOf } from './followers.js';
import { joinedSpecs } from './joined-specs.js';
import { EXPLAINED_PER_RUN_MAX, type SpecJudgement } from './judgement.js';
import type { Tlc } from './run-module.js';

export interface JudgeOptions {
  /** False where only the verdict counts. A reason takes another start of TLC. */
  readonly explains: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** Searches run many cases with equal instances. The size is in characters. */
const KNOWN_MAX = 4_000_000;
const known = { outcomes: new Map<Mapping, Map<string, Outcome>>(), size: 0 };

/** Rejects with UsageError if TLC is missing, or cannot read a spec. */
export async function judgeAll(
  runs: readonly (readonly SpecSteps[])[],
  mappings: readonly Mapping[],
  { explains, signal }: JudgeOptions,
): Promise<readonly (readonly SpecJudgement[])[]> {
  if (known.size > KNOWN_MAX) Object.assign(known, { outcomes: new Map(), size: 0 });
  const works = [...new Map(mappings.map((one) => [one.module, one])).values()].flatMap((mapping): readonly Work[] => {
    const own = runs.flatMap((specs) => specs.filter(({ module, instances }) => module === mapping.module && instances.length > 0));
    const outcomes = known.outcomes.get(mapping) ?? new Map<string, Outcome>();
    known.outcomes.set(mapping, outcomes);
    return own.length === 0 ? [] : [{ mapping, runs: own, outcomes }];
  });
  const withTlc = async (modules: string, work: (tlc: Tlc) => Promise<void>): Promise<void> => {
    try {
      await work({ place: await findTlc({ library: await libraryOf([]) }), signal });
    } catch (error) {
      throw error instanceof ModelCheckError ? new UsageError(`TLC cannot follow runs through ${modules}: ${error.message}`) : error;
    }
  };
  const paths = works.filter((work) => work.runs[0]?.isPath === true && openIn(work).length > 0);
  if (paths.length > 1) await withTlc("Kelpie's small models", (tlc) => acceptTogether(paths, tlc));
  for (const work of works) await withTlc(work.mapping.module, (tlc) => judge(work, tlc, explains));
  const outcomes = new Map(works.map((work) => [work.mapping.module, work.outcomes]));
  return runs.map((specs) =>
    specs.map(({ module, actions, instances, left, isPath }) => ({
      engine: 'tlc',
      module,
      actions,
      left,
      ...(isPath && { isPath }),
      objections: instances.flatMap((instance) => {
        const outcome = outcomes.get(module)?.get(instance.lines) ?? { kind: 'undecided', why: 'TLC did not get its steps' };
        return outcome.kind === 'accepted' ? [] : [{ ...instance, ...outcome }];
      }),
    })),
  );
}

/** What TLC has to judge of one spec, and the outcomes so far. */
interface Work {
  readonly mapping: Mapping;
  readonly runs: readonly SpecSteps[];
  readonly outcomes: Map<string, Outcome>;
}

const openIn = ({ runs, outcomes }: Work): readonly string[] =>
  runs
    .flatMap(({ instances }) => instances.map(({ lines }) => lines))
    .filter((lines) => (outcomes.get(lines)?.kind ?? 'undecided') === 'undecided');

function keep({ outcomes }: Work, lines: string, outcome: Outcome): void {
  outcomes.set(lines, outcome);
  known.size += lines.length;
}

/** What it does not accept stays open for its own spec, which can say why. */
async function acceptTogether(works: readonly Work[], tlc: Tlc): Promise<void> {
  const joined = joinedSpecs(works.map((work) => [followerOf(work.mapping).spec, openIn(work)]));
  const open = works.flatMap((work, nth) => [...new Set(openIn(work))].map((lines) => ({ work, lines, own: joined.linesOf(nth, lines) })));
  const outcomes = await followAll(
    joined.follower,
    open.map(({ own }) => own),
    [],
    tlc,
  );
  for (const { work, lines, own } of open) if (outcomes.get(own)?.kind === 'accepted') keep(work, lines, { kind: 'accepted' });
}

async function judge(work: Work, tlc: Tlc, explains: boolean): Promise<void> {
  const { mapping, runs, outcomes } = work;
  let follower = followerOf(mapping);
  const names = [...new Set(runs.flatMap((run) => run.names))].sort();
  const found = await followAll(follower, openIn(work), names, tlc).catch((error: unknown) => {
    // A copy cannot use a `LOCAL` definition, or bind a name that is defined later.
    if (!(error instanceof ModelCheckError) || error.code !== 'parse' || follower.isExact) throw error;
    follower = { ...follower, avoidsCopies: true };
    return followAll(follower, openIn(work), names, tlc);
  });
  for (const [lines, outcome] of found) keep(work, lines, outcome);
  const rejectedIn = ({ instances }: SpecSteps): readonly (readonly [string, Extract<Outcome, { readonly kind: 'rejected' }>])[] =>
    instances.flatMap(({ lines }) => {
      const outcome = outcomes.get(lines);
      return outcome?.kind === 'rejected' ? [[lines, outcome] as const] : [];
    });
  const rejected = [...new Map(explains ? runs.flatMap((run) => rejectedIn(run).slice(0, EXPLAINED_PER_RUN_MAX)) : [])].filter(
    ([, { reason }]) => reason === undefined,
  );
  if (rejected.length === 0) return;
  const beginnings = rejected.map(([lines, { at }]) => linesUpTo(lines, at));
  const reasons = await explainAll(follower, beginnings, names, tlc);
  for (const [nth, [lines, outcome]] of rejected.entries()) {
    const reason = reasons[nth];
    if (reason !== undefined) outcomes.set(lines, { ...outcome, reason });
  }
}
