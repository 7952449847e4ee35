/**
 * Gives single commits, chosen by their number in the run, an outcome of their own. `explore` records its choices with this fault, so that
 * the run can be replayed. Seeds never draw it.
 */
import { databaseErrorCode } from '../../src/core/ports.js';
import type { DatabaseVerdict } from '../../src/core/seams.js';
import { judging } from '../../src/core/fault.js';
import { CRASH } from '../../src/core/fault-effects.js';
import { type Field, fewer, parameters, servers } from '../parameters.js';

/** What can happen to a commit instead of succeeding. The fates that crash the sender come last. */
export const COMMIT_FATES = ['conflict', 'unknown-applied', 'unknown-lost', 'crash-before', 'crash-after'] as const;
export type CommitFate = (typeof COMMIT_FATES)[number];

export type ChosenCommit = { readonly commit: number; readonly fate: CommitFate };

const VERDICTS: Readonly<Record<CommitFate, DatabaseVerdict>> = {
  conflict: { kind: 'fail', code: databaseErrorCode.notCommitted, applied: false },
  'unknown-applied': { kind: 'fail', code: databaseErrorCode.commitUnknownResult, applied: true },
  'unknown-lost': { kind: 'fail', code: databaseErrorCode.commitUnknownResult, applied: false },
  'crash-before': { kind: 'crash', applied: false },
  'crash-after': { kind: 'crash', applied: true },
};

export const fateVerdict = (fate: CommitFate): DatabaseVerdict => VERDICTS[fate];

const CHOSEN_MAX = 1_000;
/** Drawn examples choose among this many first commits of a run. */
const DRAWN_COMMIT_MAX = 20;

const commits: Field<readonly ChosenCommit[]> = {
  draw: (random) => {
    const numbers = random.shuffle(Array.from({ length: DRAWN_COMMIT_MAX }, (_, i) => i + 1)).slice(0, random.between(1, 3));
    return numbers.sort((a, b) => a - b).map((commit) => ({ commit, fate: random.pick(COMMIT_FATES) }));
  },
  shrink: (value) => fewer(value, 0),
  check(value) {
    const right =
      Array.isArray(value) &&
      value.length <= CHOSEN_MAX &&
      value.every((one: unknown) => {
        const { commit, fate } = (one ?? {}) as Partial<ChosenCommit>;
        return Number.isSafeInteger(commit) && (commit ?? 0) > 0 && fate !== undefined && COMMIT_FATES.includes(fate);
      }) &&
      new Set(value.map((one) => (one as ChosenCommit).commit)).size === value.length;
    return right ? undefined : `a list of {commit, fate} with different commit numbers from 1 and fates among ${COMMIT_FATES.join(', ')}`;
  },
};

export const chosenCommits = judging('database', {
  id: 'database/chosen-commits',
  summary: 'Commits conflict, have an unknown result, or crash their sender (scripted cases only)',
  needs: ['database'],
  effects: ['service-error', ...CRASH],
  core: false,
  scripted: true,
  ...parameters({ nodes: servers(), commits }),
  effectsWith: ({ commits: chosen }) => chosen.flatMap(({ fate }) => (VERDICTS[fate].kind === 'crash' ? CRASH : ['service-error'])),
  judge(event, params) {
    if (event.commit === undefined || !params.nodes.includes(event.node)) return undefined;
    const fate = params.commits.find(({ commit }) => commit === event.commit)?.fate;
    return fate === undefined ? undefined : fateVerdict(fate);
  },
});
