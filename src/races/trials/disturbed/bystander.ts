/**
 * While one dependency stays down, work that does not use it must still finish. Suppose a worker retries a mail until it is sent: the export behind
 * that mail then never runs. So copies of one request get stuck on the dependency, and then a request that does not need it is sent.
 */
import { z } from 'zod';
import { NAMES } from '../../habits.js';
import { unique } from '../../judge/paths.js';
import { isAccepted } from '../../judge/statuses.js';
import type { Baseline, Observation, Result } from '../../observation.js';
import type { Profile } from '../../profile.js';
import type { Line } from '../../service/line.js';
import type { Started, TrialStage } from '../../service/stage.js';
import { PATIENCE_MS, RETRY_WAITS_MS, sleep, until } from '../../service/waiting.js';
import { isToStore } from '../../stores/lookup.js';
import type { Sent, Trial } from '../../trial.js';
import type { KnownProblem } from '../known-problem.js';
import type { PlannedTrial } from '../planned-trial.js';
import { goDown } from './outage.js';
import { type Exits, exitsIn, hasExited, hasFailed } from './play.js';
import { onEachUse, type Use, type Work } from './uses.js';

/** Pools have 10 connections by default, and pollers often take 10 rows. */
const COPIES = 12;
/** For each dependency: the requests that get stuck in the foreground, and as many in the background. And the bystanders of each. */
const STUCK_MAX = 2;
const BYSTANDERS_MAX = 2;

export const BYSTANDER = z.strictObject({
  /** The signatures of the bystander's writes and calls when it is sent alone, before its response and after it. */
  foreground: NAMES,
  background: NAMES,
  /** The dependency fails at the first of these messages of background work. Without any, it fails before the first request. */
  failsAt: NAMES,
  /** `silent`: it takes requests and never replies, so that they hold what they have. `works`: in an undisturbed run. */
  mode: z.literal(['refuses', 'silent', 'works']),
  /** Of the request that gets stuck. */
  copies: z.int().min(1),
  /** Whether the dependency is a store. */
  isStore: z.boolean(),
});

/** Its last request is the bystander. Copies of the one before it get stuck. */
export interface BystanderTrial extends Trial {
  readonly peer: string;
  readonly bystander: z.infer<typeof BYSTANDER>;
}

/** Its results are the attempts of the bystander. */
export interface Bystanding extends Observation, Exits {
  /** The signatures that the service has sent from the bystander on. */
  readonly signatures: readonly string[];
  readonly usesPeer: boolean;
}

const common = { kind: 'blocked by another dependency', label: 'meanwhile', scope: 'dependency', subject: 'requests' } as const;
const FOR_REQUESTS =
  'Do not hold a connection, a lock or a permit while waiting for another dependency. Give that wait a short deadline, and limit how many requests may be in it.';
const PROBLEMS = {
  job: {
    ...common,
    level: 'error',
    // One loop or queue is blocked by each dependency that it uses.
    subject: 'background work',
    id: 'job',
    says: 'does not use that host, but its background work was not done 11 minutes later',
    remedy:
      'Catch the error of each item, and go on with the next. Put a failed item back with a delay, and skip it until then. Or give each dependency a queue of its own.',
  },
  request: {
    ...common,
    level: 'error',
    id: 'request',
    says: 'does not use that host, but still failed 11 minutes later',
    remedy: FOR_REQUESTS,
  },
  atFirst: {
    ...common,
    level: 'warning',
    id: 'at-first',
    says: 'does not use that host, but failed until the others had given up',
    remedy: FOR_REQUESTS,
  },
} as const satisfies Record<string, KnownProblem>;

/** Background work must give way, so the requests that cause it get their responses first. */
async function getStuck(
  { peer, bystander: { failsAt, mode, copies }, sent }: BystanderTrial,
  stage: TrialStage,
): Promise<readonly Started[]> {
  const { tap, service } = stage;
  const [stuck] = sent.slice(0, -1);
  let isDown = mode !== 'refuses';
  const fail = (): void => {
    if (!isDown) goDown(stage, peer, 'from now on');
    isDown = true;
  };
  if (failsAt.length === 0) fail();
  if (mode === 'silent') stage.emit({ type: 'races.disturb', text: `${peer} no longer replies` });
  onEachUse(tap, ({ signature }, _message, line) => {
    if (line.peer !== peer) return;
    if (mode === 'silent') line.stallReply(false);
    else if (failsAt.includes(signature) && (tap.openRequests < copies || !tap.apps.includes(line.from))) fail();
  });

  const started = stuck === undefined ? [] : Array.from({ length: copies }, () => stage.start(stuck));
  if (failsAt.length > 0 || mode === 'works') await Promise.all(started.map(({ result }) => result));
  fail();
  await (mode === 'works' ? service.settle() : sleep(failsAt.length > 0 ? tap.habits.settleMs : 1_000));
  return started;
}

async function sendPatiently(sent: Sent, stage: TrialStage): Promise<readonly Result[]> {
  const results = [await stage.start(sent).result];
  for (const waitMs of RETRY_WAITS_MS) {
    if (!results.every(hasFailed) || hasExited(stage)) break;
    await sleep(waitMs);
    results.push(await stage.retry(sent));
  }
  return results;
}

export async function playBystander(trial: BystanderTrial, stage: TrialStage): Promise<Bystanding> {
  const { peer, bystander, sent } = trial;
  const { tap, service } = stage;
  await stage.open(trial);
  const stuck = await getStuck(trial, stage);

  const signatures = new Set<string>();
  let usesPeer = false;
  onEachUse(tap, ({ signature }, _message, line: Line) => {
    signatures.add(signature);
    usesPeer ||= line.peer === peer;
    if (line.peer === peer && bystander.mode === 'silent') line.stallReply(false);
  });
  const results = await sendPatiently(sent.at(-1) as Sent, stage);
  const isDone = (): boolean => bystander.background.every((signature) => signatures.has(signature));
  if (bystander.mode === 'works') await service.settle();
  else if (results.some(isAccepted)) await until(() => isDone() || hasExited(stage), PATIENCE_MS);
  tap.onStep = undefined;

  tap.refusing.clear();
  for (const line of bystander.mode === 'silent' ? tap.lines : []) if (line.peer === peer) line.drop();
  for (const one of stuck) one.disconnect();
  return { ...(await stage.outcomeOf(results, [])), state: [], signatures: [...signatures], usesPeer, ...exitsIn(stage) };
}

/** The bystander alone, after the other request, and alone while the dependency is down. */
export function controlsOf<T extends BystanderTrial>(trial: T): readonly T[] {
  const control = (sent: readonly Sent[], mode: T['bystander']['mode']): T => ({
    ...trial,
    sent,
    isBaseline: true,
    bystander: { ...trial.bystander, mode },
  });
  const alone = trial.sent.slice(-1);
  return [control(alone, 'works'), control(trial.sent, 'works'), control(alone, trial.bystander.mode)];
}

/** Undefined if the bystander has finished, or a control explains why it has not. */
export function problemOfBystander(
  { bystander }: BystanderTrial,
  outcome: Bystanding,
  controls: readonly Baseline[],
): KnownProblem | undefined {
  const runsOf = (isMeant: (control: BystanderTrial) => boolean): readonly Bystanding[] =>
    controls.flatMap(({ serial, outcomes }) => (isMeant(serial as BystanderTrial) ? (outcomes as readonly Bystanding[]) : []));
  const undisturbed = runsOf((control) => control.bystander.mode === 'works');
  const aloneWhileDown = runsOf((control) => control.bystander.mode !== 'works');
  // A new process may need the dependency, as for a token that it then keeps.
  if (runsOf((control) => control.bystander.mode === 'works' && control.sent.length === 1).some(({ usesPeer }) => usesPeer))
    return undefined;

  const failsAtFirst = ({ results }: Bystanding): boolean => results.slice(0, 1).some(hasFailed);
  if ([...undisturbed, ...aloneWhileDown].some(failsAtFirst)) return undefined;
  if (outcome.results.every(hasFailed)) return PROBLEMS.request;

  const missingIn = ({ signatures }: Bystanding, usual: readonly string[]): readonly string[] =>
    usual.filter((one) => !signatures.includes(one) && undisturbed.every((run) => run.signatures.includes(one)));
  const hasLeftJob = outcome.results.some(isAccepted) && missingIn(outcome, bystander.foreground).length === 0;
  const isUnfinished = (run: Bystanding): boolean => missingIn(run, bystander.background).length > 0;
  // Polling is not among the uses of any request, and may need that store to find or lock all work.
  const needsStore = bystander.isStore && aloneWhileDown.some(isUnfinished);
  if (hasLeftJob && isUnfinished(outcome) && !needsStore) return PROBLEMS.job;
  return failsAtFirst(outcome) ? PROBLEMS.atFirst : undefined;
}

const signaturesOf = (uses: readonly Use[]): readonly string[] => unique(uses.map(({ signature }) => signature));
const effectsOf = ({ uses }: Work, isBackground: boolean): readonly string[] =>
  signaturesOf(uses.filter((use) => use.isBackground === isBackground && (use.isWrite || !isToStore(use))));

/** Work on one item may rightly keep its order. */
const shareItem = (a: Profile, b: Profile): boolean => a.overwrites.some(({ shape }) => b.overwrites.some((item) => item.shape === shape));

function trialsOf(peer: string, stuck: Work, others: readonly Work[], isBackground: boolean): readonly PlannedTrial<BystanderTrial>[] {
  const own = stuck.uses.filter((use) => use.peer === peer && use.isBackground === isBackground);
  const isStore = own.some(isToStore);
  const peers = stuck.uses.map((use) => use.peer);
  const mayMeet = (other: Work): boolean =>
    isBackground ? effectsOf(other, true).length > 0 : other.uses.some((use) => peers.includes(use.peer));
  const bystanders = others.filter((other) => mayMeet(other) && !shareItem(stuck.profile, other.profile));
  return bystanders.slice(0, isBackground ? BYSTANDERS_MAX : 1).map((other) => {
    const profiles = [stuck.profile, other.profile];
    const bystander = {
      foreground: effectsOf(other, false),
      background: effectsOf(other, true),
      failsAt: isBackground ? signaturesOf(own) : [],
      mode: isBackground || isStore ? ('refuses' as const) : ('silent' as const),
      copies: COPIES,
      isStore,
    };
    return {
      trial: { kind: 'downtime', before: [], sent: profiles.map(({ name }) => ({ name })), instances: 1, peer, bystander },
      profiles,
    };
  });
}

export function bystanderTrials(peer: string, all: readonly Work[]): readonly PlannedTrial<BystanderTrial>[] {
  const others = all.filter(({ uses, profile }) => isAccepted(profile.result) && !uses.some((use) => use.peer === peer));
  return [true, false].flatMap((isBackground) => {
    const usesOf = ({ uses }: Work): readonly Use[] => uses.filter((use) => use.peer === peer && use.isBackground === isBackground);
    const holdsConnection = (work: Work): number => Number(usesOf(work).some(({ isInTransaction }) => isInTransaction));
    const users = all.filter((work) => usesOf(work).length > 0).toSorted((a, b) => holdsConnection(b) - holdsConnection(a));
    return users.slice(0, STUCK_MAX).flatMap((stuck) => trialsOf(peer, stuck, others, isBackground));
  });
}
