/** A connection is dropped in the middle of work: before a message arrives, or before the reply to one that has had its effect. */
import { groupedBy } from '../../judge/paths.js';
import { isMultiplexed, isToStore } from '../../stores/lookup.js';
import { type PlannedTrial, type Planning, quoted } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { crashOf } from './assess.js';
import { afterWaiting, DISTURBANCE } from './kind.js';
import { fatalDependencies } from './outage.js';
import { type Disturbance, type Disturbed, disturbing, participantOf, workerOf } from './play.js';
import { type Use, type Work, workOfHandlers } from './uses.js';

/** Of one handler. */
const POINTS_MAX = 6;
/** Pools have 10 connections by default. */
const LEAK_TIMES = 12;

type Drop = PlannedTrial<Disturbed>;

/** The first message shows a failure before any effect. Otherwise, what follows a failure depends on the effects around it. */
function rankOf(use: Use, at: number): number {
  if (use.commits || at === 0) return 0;
  return use.isBackground || !isToStore(use) ? 1 : 2;
}

/** Of the messages within one transaction, any failure ends in the same rollback. */
function pointsOf(uses: readonly Use[]): readonly Use[] {
  const isFirst = (use: Use, at: number): boolean => uses.findIndex(({ signature }) => signature === use.signature) === at;
  const isInner = (use: Use, at: number): boolean => use.isInTransaction && isToStore(use) && uses[at - 1]?.isInTransaction === true;
  const ranked = uses.flatMap((use, at) => (isFirst(use, at) && !isInner(use, at) ? [{ use, rank: rankOf(use, at) }] : []));
  return ranked.toSorted((a, b) => a.rank - b.rank).map(({ use }) => use);
}

/**
 * The drivers of a multiplexed store resend a command whose reply is lost, which no app prevents. Other trials lose the replies to the calls that
 * the app itself makes.
 */
function mayLoseReply(use: Use, { profile }: Work): boolean {
  if (isToStore(use)) return use.commits && !isMultiplexed(use);
  return use.isWrite && !profile.touches.some(({ signature }) => signature === use.signature);
}

/**
 * Where work may hold a connection or a permit, and can fail again and again. Outside a transaction, nothing shows which message has a client of
 * the pool to itself, so each is tried.
 */
function leakPointsOf(uses: readonly Use[]): readonly Use[] {
  const repeatable = uses.filter(({ comesAgain, followsCommit }) => comesAgain || !followsCommit);
  const holding = repeatable.find((use) => use.isInTransaction || use.isBackground || !isToStore(use));
  const likeliest = holding ?? repeatable[1] ?? repeatable[0];
  const pooled = repeatable.filter((use) => isToStore(use) && !isMultiplexed(use) && !use.isInTransaction);
  const bySignature = groupedBy([...(likeliest === undefined ? [] : [likeliest]), ...pooled], ({ signature }) => signature);
  return [...bySignature.values()].flatMap((same) => same[0] ?? []).slice(0, POINTS_MAX);
}

function dropsOf(work: Work, uses: readonly Use[]): readonly Disturbed[] {
  const leakPoints = [...groupedBy(uses, ({ peer }) => peer).values()].flatMap(leakPointsOf);
  const losingReply = uses.filter((use) => mayLoseReply(use, work)).slice(0, POINTS_MAX / 2);
  return [
    ...pointsOf(uses)
      .slice(0, POINTS_MAX)
      .map((use) => disturbing('drop', work, use)),
    ...losingReply.map((use): Disturbed => ({ ...disturbing('drop', work, use), losesReply: true })),
    ...leakPoints.map((use) => ({ ...disturbing('drop', work, use), times: LEAK_TIMES })),
  ];
}

/** A drop that ends a process equals a kill, and costs a start. So the first such drop is the last of its dependency. */
async function plan(search: Planning): Promise<readonly Drop[]> {
  const all = await workOfHandlers(search);
  const fatal = new Set(await fatalDependencies(search, all));
  const drops: Drop[] = [];
  for (const work of all) {
    const profiles = [work.profile];
    for (const [peer, uses] of groupedBy(work.uses, (use) => use.peer)) {
      if (fatal.has(peer)) continue;
      const trial = disturbing('drop', work, uses.find(({ isInTransaction }) => isInTransaction) ?? (uses.at(-1) as Use));
      const probe = (await search.observe(trial)) as Disturbance | undefined;
      if (probe?.hasExited === false) continue;
      fatal.add(peer);
      drops.push({ trial, profiles, isCold: true });
    }
    const survivable = work.uses.filter(({ peer }) => !fatal.has(peer));
    drops.push(...dropsOf(work, survivable).map((trial) => ({ trial, profiles })));
  }
  for (const peer of fatal) search.notTried(`further drops of connections to ${peer}, because one of them ends the process`);
  return drops;
}

export const dropKind: TrialKind<Disturbed> = {
  ...DISTURBANCE,
  names: ['drop'],
  option: 'drop',
  participantsOf: ({ trial }) => [[participantOf(trial.at, trial.sent), 'with a lost connection']],
  rounds: [{ rank: 53, plan }],
  followUp: async (result, search) => [await afterWaiting(result, search)],
  onCrash: (_planned, mayCrash) => crashOf(mayCrash),
  describe({ trial: { at, sent, losesReply, times } }) {
    const when = `${losesReply === true ? 'before the reply to' : 'at'} ${quoted(at.text)}`;
    return `${workerOf(at, sent)} lost its connection to ${at.peer} ${when}${times === undefined ? '' : `, up to ${times} times in turn`}`;
  },
};
