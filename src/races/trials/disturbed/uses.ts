/**
 * Watches how the work of a request uses its dependencies: in the request itself, after its response, and in workers. Each use is a point at which
 * a trial can disturb that work.
 */
import { z } from 'zod';
import type { Ambient } from '../../../core/ambient.js';
import { unique } from '../../judge/paths.js';
import type { Message, Observation, Result } from '../../observation.js';
import type { Profile } from '../../profile.js';
import type { Line } from '../../service/line.js';
import type { TrialStage } from '../../service/stage.js';
import type { Tap } from '../../service/tap.js';
import { sleep } from '../../service/waiting.js';
import { type MessageName, type Sent, TRIAL_FIELDS } from '../../trial.js';
import { oneOfEachHandler, sending } from '../known-problem.js';
import type { Planning } from '../planned-trial.js';
import type { Player } from '../trial-kind.js';

/** A shorter timer is a pause or a batch, and no deadline. */
const DEADLINE_MS_MIN = 100;
/** Node's HTTP agents and servers close an idle connection after 5 s. */
const KEEP_ALIVE_MS = 7_000;

const USES = z.strictObject({ kind: z.literal('uses'), ...TRIAL_FIELDS, isBaseline: z.literal(true) });

/** One message to a dependency. Its `occurrence` counts the messages of the app and the workers together. */
export interface Use extends Message {
  readonly peer: string;
  /** Whether no client waits for it: it follows the response, or a worker sends it. */
  readonly isBackground: boolean;
  readonly isInTransaction: boolean;
  /** Whether the work has made something permanent before, such as a claim. */
  readonly followsCommit: boolean;
  /** Whether a timer that the app has set during the request runs while it waits for the reply. */
  readonly hasTimer: boolean;
  /** Whether a second request leads to it too. */
  readonly comesAgain: boolean;
}

interface Watched extends Observation {
  readonly uses: readonly Use[];
  /** The hosts to which the service stays connected without work. */
  readonly connected: readonly string[];
}

/** A request with all the work that it causes. */
export interface Work extends Pick<Watched, 'uses' | 'connected'> {
  readonly profile: Profile;
  /** The status of the second of two undisturbed requests. */
  readonly againStatus: number;
}

/** Calls back before each step of the app or a worker is written, from now until the next call. */
export function onEachUse(tap: Tap, listener: (name: MessageName, message: Message, line: Line) => void): void {
  const counts = new Map<string, number>();
  tap.onStep = (message, line) => {
    if (!tap.isOfService(line.from)) return;
    const { signature } = message;
    const occurrence = (counts.get(signature) ?? 0) + 1;
    counts.set(signature, occurrence);
    listener({ signature, occurrence }, message, line);
  };
}

interface Timer {
  readonly setMs: number;
  endMs: number;
}

/** Notes the timers that a process sets, until the returned function is called. */
function watchTimers(ambient: Ambient, tap: Tap, timers: Timer[]): () => void {
  const { nowMs } = tap;
  const after = ambient.after.bind(ambient);
  ambient.after = (micros, callback, kind) => {
    const pending = after(micros, callback, kind);
    if (kind !== 'timers' || micros < DEADLINE_MS_MIN * 1_000) return pending;
    // A deadline may be set just after the message is written.
    const timer = { setMs: tap.isWaitingForServer ? tap.activeAtMs : nowMs(), endMs: nowMs() + micros / 1_000 };
    timers.push(timer);
    const cancel = pending.cancel.bind(pending);
    pending.cancel = () => {
      timer.endMs = Math.min(timer.endMs, nowMs());
      cancel();
    };
    return pending;
  };
  return () => void (ambient.after = after);
}

async function watchOnce(sent: Sent, stage: TrialStage): Promise<{ result: Result; uses: readonly Omit<Use, 'comesAgain'>[] }> {
  const { tap, service } = stage;
  const seen: { name: MessageName; message: Message; line: Line; atMs: number; isBackground: boolean; isInTransaction: boolean }[] = [];
  onEachUse(tap, (name, message, line) => {
    const isBackground = tap.openRequests === 0 || !tap.apps.includes(line.from);
    seen.push({ name, message, line, atMs: tap.nowMs(), isBackground, isInTransaction: tap.hasOpenTransaction });
  });
  const timers: Timer[] = [];
  const watches = [...tap.processes.values()].map(({ ambient }) => watchTimers(ambient, tap, timers));
  const result = await stage.start(sent).result;
  for (const stop of watches) stop();
  await service.settle();
  tap.onStep = undefined;

  // Only the replies have said which messages commit.
  const uses = seen.map(({ name, message, line, atMs, ...place }, at) => ({
    ...message,
    ...name,
    ...place,
    peer: line.peer,
    followsCommit: seen.slice(0, at).some((earlier) => earlier.message.commits),
    hasTimer: timers.some(({ setMs, endMs }) => setMs <= atMs && endMs > atMs),
  }));
  return { result, uses };
}

export const usesPlayer: Player<z.infer<typeof USES>> = {
  names: ['uses'],
  schema: USES,
  async play(trial, stage): Promise<Watched> {
    await stage.open(trial);
    const sent = trial.sent[0] as Sent;
    const first = await watchOnce(sent, stage);
    const second = await watchOnce(sent, stage);
    await sleep(KEEP_ALIVE_MS);
    stage.emit({ type: 'races.end' });

    const again = new Set(second.uses.map(({ signature }) => signature));
    const uses = first.uses.map((use) => ({ ...use, comesAgain: again.has(use.signature) }));
    return { results: [first.result, second.result], state: [], uses, connected: unique(stage.tap.lines.map(({ peer }) => peer)) };
  },
};

/** The work of each handler. That with a part in the background comes first. */
export async function workOfHandlers(search: Planning): Promise<readonly Work[]> {
  const workOf = async (profile: Profile): Promise<readonly Work[]> => {
    const watched = (await search.observe({ kind: 'uses', ...sending(profile), isBaseline: true })) as Watched | undefined;
    if (watched === undefined) return [];
    return [{ profile, uses: watched.uses, connected: watched.connected, againStatus: watched.results[1]?.status ?? 0 }];
  };
  const all = (await Promise.all(oneOfEachHandler(search.profiles).map(workOf))).flat();
  const hasBackground = ({ uses }: Work): number => Number(uses.some(({ isBackground }) => isBackground));
  return all.toSorted((a, b) => hasBackground(b) - hasBackground(a));
}
