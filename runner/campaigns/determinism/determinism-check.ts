/**
 * Runs a case a second time, in another process, after other seeds, in another time zone and locale, with forced garbage collection and
 * with the other way to drain microtasks. If the runs differ, the program depends on something outside the simulation, and the report shows
 * where. A storm repeats most runs in its own workers instead, which finds what depends on earlier runs, real time or real randomness.
 */
import { type ChildProcess, fork } from 'node:child_process';
import type { Case } from '../../../src/core/run.js';
import { TIMER_MILLIS_MAX } from '../../../src/core/time.js';
import { discoveries } from '../../cases/discoveries.js';
import { OPTIMISED_LATE, WITHOUT_CALL_COUNTS } from '../../../src/node/wasm-flags.js';
import { BUSY_PROCESS_FLAGS } from '../../runs/engine-flags.js';
import { CHECKS_PER_TIMEOUT, HANG_TIMEOUT_MS, LOADING_MS_MAX, WALL_FACTOR } from '../../runs/stall.js';
import type { WatchedPool } from '../../runs/watched-pool.js';
import type { RepeatOrder } from './repeat-worker.js';
import {
  type DeterminismOutcome,
  HEARTBEAT,
  type SecondProcessSettings,
  type SecondRunAnswer,
  type SecondRunDetails,
  type SecondRunOrder,
  type Seen,
} from './determinism.js';
import { differenceOf } from '../../../src/core/printed-output.js';

type Simulated = Extract<SecondRunAnswer, { readonly kind: 'simulated' }>;

export interface DeterminismCheckOptions {
  /** A module that exports `catalogue`. */
  readonly catalogueUrl: URL;
  /** Ends both processes; a check under way rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  /** As for the first run. The second one is slower, so only the bounds in wall time that follow from it apply. */
  readonly hangTimeoutMs?: number;
}

/** Invariants are checked in the second run only when the first one failed: a violation ends a run, and checking takes time. */
const isJudged = ({ verdict }: Seen): boolean => verdict !== 'pass';

const areEqual = (first: Seen, second: Seen): boolean => differenceOf(first, second) === undefined && first.verdict === second.verdict;

const REPEAT_WORKER = new URL('repeat-worker.js', import.meta.url);

/** Ctrl-C ends a second process that is still starting, possibly before this process sees the signal. That is no nondeterminism. */
const OWN_SIGINT_WITHIN_MS = 1_000;
const HEAP_MB_MAX = 2_048;
const ZONES = ['Asia/Kathmandu', 'America/St_Johns'] as const;
const LOCALE = 'tr_TR.UTF-8';

/** The environment of the other process, in words. */
export const otherEnvironment = (): string =>
  `another process, after other seeds, TZ=${otherZone()}, LANG=${LOCALE}, forced garbage collection, fallback drain`;

const otherZone = (): string => (process.env['TZ'] === ZONES[0] ? ZONES[1] : ZONES[0]);

/** Keeps the second process, so that a storm starts it only once. Concurrent checks wait for each other. */
export class DeterminismCheck {
  readonly #options: DeterminismCheckOptions;
  #process: Forked | undefined;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(options: DeterminismCheckOptions) {
    this.#options = options;
  }

  /** Runs other cases first, so that state left behind by earlier runs shows. */
  warmUp(cases: readonly Case[]): Promise<void> {
    return this.#inTurn(async () => {
      for (const run of cases) {
        try {
          await this.#other().ask(run, 'hash', false);
        } catch (error) {
          // Another case that hangs or ends its process says nothing about the one to check.
          if (!(error instanceof Lost)) throw error;
          this.#endProcess();
        }
      }
    });
  }

  /** Repeats the case and compares both runs. Rejects when aborted, and when the catalogue does not have all parts of the case. */
  check(run: Case, seen: Seen): Promise<DeterminismOutcome> {
    return this.#inTurn(async () => {
      try {
        const there = await this.#other().ask(run, 'hash', isJudged(seen));
        if (areEqual(seen, there)) return { kind: 'equal', traceHash: there.traceHash };
        return await this.#diagnose(run, seen, there);
      } catch (error) {
        if (!(error instanceof Lost)) throw error;
        this.#endProcess();
        const report = `the run finished here (verdict ${seen.verdict}, trace hash ${seen.traceHash}), and not in a second process (${otherEnvironment()}): ${error.message}`;
        return { kind: 'differs', signature: 'nondeterminism: no end in the second process', report };
      }
    });
  }

  /** Like `check`, for a run that has passed, in a thread of the pool. The second process takes over unless both runs are equal. */
  async checkIn(pool: WatchedPool, run: Case, seen: Seen): Promise<DeterminismOutcome> {
    const attempt = await pool.run<RepeatOrder, Seen | undefined>(REPEAT_WORKER, { run, catalogueUrl: this.#options.catalogueUrl.href });
    const again = attempt.kind === 'answered' ? attempt.answer : undefined;
    if (again !== undefined && areEqual(seen, again)) return { kind: 'equal', traceHash: again.traceHash };
    const outcome = await this.check(run, seen);
    if (again === undefined || outcome.kind === 'differs') return outcome;
    const difference = differenceOf(seen, again) ?? `verdict ${seen.verdict}, then ${again.verdict}`;
    const report = `the same case gave another run in a worker, after other seeds: ${difference}
A second process gave the first run again. Look for state that one run leaves behind for the next.`;
    return { kind: 'differs', signature: 'nondeterminism: differs after other seeds', report };
  }

  /** Ends the other process; the next check forks a new one. */
  end(): void {
    this.#endProcess();
    // A check that still waits for its turn forks one too, which would keep the command alive.
    this.#turn = this.#turn.then(() => this.#endProcess());
  }

  #endProcess(): void {
    this.#process?.end();
    this.#process = undefined;
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const mine = this.#turn.then(work);
    this.#turn = mine.catch(() => undefined);
    return mine;
  }

  #other(): Forked {
    this.#process ??= new Forked(true, this.#options);
    return this.#process;
  }

  async #diagnose(run: Case, seen: Seen, there: Simulated): Promise<DeterminismOutcome> {
    const judged = isJudged(seen);
    const opening = `the same case gave another run in a second process (${otherEnvironment()}): verdict ${seen.verdict} and trace hash ${seen.traceHash} here, ${there.verdict} and ${there.traceHash} there${seen.outputHash === there.outputHash ? '' : ', and the programs printed something else'}`;
    const here = await this.#alone(run, 'trace', judged, false);
    const other = await this.#other().ask(run, 'trace', judged);
    const index = firstDifference(here.trace, other.trace);
    if (index === undefined) {
      const report =
        differenceOf(here, other) === undefined
          ? 'Both were equal when they were repeated with a trace, so the difference does not show in every run. Try again.'
          : here.traceHash === other.traceHash
            ? 'All events of the trace are equal; only what the programs print differs.'
            : 'All events of the trace are equal; only the order or number of the steps between them differs.';
      return { kind: 'differs', signature: 'nondeterminism: events are equal', report: `${opening}\n${report}` };
    }
    const [hereDetails, thereDetails] = [await this.#alone(run, index, judged, false), await this.#alone(run, index, judged, true)].map(
      ({ details }) => details,
    );
    const [one, two] = [here.trace[index], other.trace[index]];
    // At least one of the two traces has an event at this index.
    const report = [
      opening,
      `The first event that differs is number ${index}:`,
      `  here   ${one ?? 'no event, the run had ended'}`,
      `  there  ${two ?? 'no event, the run had ended'}`,
      ...detailLines('here', hereDetails),
      ...detailLines('there', thereDetails),
      ...ambientLines(hereDetails, thereDetails),
    ].join('\n');
    return { kind: 'differs', signature: `nondeterminism: ${typeOf(one ?? (two as string))} differs`, report };
  }

  /** Runs the case in a new process. */
  async #alone(run: Case, want: SecondRunOrder['want'], judged: boolean, different: boolean): Promise<Simulated> {
    const process = new Forked(different, this.#options);
    try {
      return await process.ask(run, want, judged);
    } finally {
      process.end();
    }
  }
}

/** The process ended or took too long. */
class Lost extends Error {}

class Forked {
  readonly #child: ChildProcess;
  readonly #options: DeterminismCheckOptions;
  #asked = 0;
  #errors = '';
  /** Why the process has ended, or could not be started. */
  #ended: string | undefined;
  #onEnded: ((why: string) => void) | undefined;

  constructor(different: boolean, options: DeterminismCheckOptions) {
    this.#options = options;
    const settings: SecondProcessSettings = {
      catalogueUrl: options.catalogueUrl.href,
      different,
      heartbeatMs: (options.hangTimeoutMs ?? HANG_TIMEOUT_MS) / CHECKS_PER_TIMEOUT,
    };
    this.#child = fork(new URL('second-process.js', import.meta.url), [JSON.stringify(settings)], {
      execArgv: ['--expose-gc', `--max-old-space-size=${HEAP_MB_MAX}`, ...BUSY_PROCESS_FLAGS, ...WITHOUT_CALL_COUNTS, OPTIMISED_LATE],
      env: different ? { ...process.env, TZ: otherZone(), LANG: LOCALE, LC_ALL: LOCALE } : process.env,
      // With --json, stdout must have only the document, and not what programs under test print.
      stdio: ['ignore', 'ignore', 'pipe', 'ipc', 'pipe'],
      serialization: 'advanced',
    });
    this.#child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#errors = (this.#errors + text).slice(-ERRORS_KEPT);
    });
    const ended = (why: string): void => {
      this.#ended ??= why;
      this.#onEnded?.(why);
    };
    this.#child.on('error', (error) => ended(`its process failed: ${error.message}`));
    this.#child.on('exit', (code, by) => {
      const why = `its process ended with ${by ?? `exit code ${code}`}: ${this.#errors.trim() || 'it printed nothing'}`;
      if (by === 'SIGINT') setTimeout(ended, OWN_SIGINT_WITHIN_MS, why);
      else ended(why);
    });
  }

  ask(run: Case, want: SecondRunOrder['want'], judged: boolean): Promise<Simulated> {
    const { signal, hangTimeoutMs = HANG_TIMEOUT_MS } = this.#options;
    const id = ++this.#asked;
    return new Promise((resolve, reject) => {
      if (signal?.aborted === true) {
        reject(signal.reason as Error);
        return;
      }
      const heartbeats = this.#child.stdio[HEARTBEAT.descriptor];
      let timer: NodeJS.Timeout | undefined;
      const settle = (then: () => void): void => {
        clearTimeout(timer);
        heartbeats?.off('data', onHeartbeat);
        signal?.removeEventListener('abort', aborted);
        this.#child.off('message', onAnswer);
        then();
      };
      const lost = (why: string): void => settle(() => reject(new Lost(why)));
      const aborted = (): void => settle(() => reject(signal?.reason as Error));
      const onAnswer = (answer: SecondRunAnswer): void => {
        if (answer.id !== id) return;
        if (answer.kind === 'refused') settle(() => reject(new Error(answer.reason)));
        else settle(() => resolve(answer));
      };
      const onHeartbeat = (beats: Buffer | string): void => {
        const isLoading = String(beats).endsWith(HEARTBEAT.loading);
        const boundMs = Math.min(WALL_FACTOR * Math.max(hangTimeoutMs, isLoading ? LOADING_MS_MAX : 0), TIMER_MILLIS_MAX);
        clearTimeout(timer);
        timer = setTimeout(() => lost(`no progress for ${boundMs / 1_000} s of wall time`), boundMs);
      };
      onHeartbeat(HEARTBEAT.loading);
      heartbeats?.on('data', onHeartbeat);
      signal?.addEventListener('abort', aborted);
      this.#child.on('message', onAnswer);
      this.#onEnded = lost;
      if (this.#ended !== undefined) lost(this.#ended);
      // Sending fails only when the process has ended, which its `exit` event reports.
      this.#child.send({ id, run, judged, want, ...(id === 1 && { discoveries: discoveries() }) } satisfies SecondRunOrder, () => {});
    });
  }

  end(): void {
    this.#child.kill('SIGKILL');
  }
}

/** Enough for the stack of an error. */
const ERRORS_KEPT = 4_000;

function firstDifference(one: readonly string[], two: readonly string[]): number | undefined {
  const length = Math.max(one.length, two.length);
  for (let index = 0; index < length; index++) if (one[index] !== two[index]) return index;
  return undefined;
}

const detailLines = (where: string, details: SecondRunDetails | undefined): string[] =>
  details === undefined || details.stack === '' ? [] : [`Emitted ${where} by:`, details.stack];

function ambientLines(...allDetails: readonly (SecondRunDetails | undefined)[]): string[] {
  const calls = [...new Set(allDetails.flatMap((details) => details?.ambient ?? []))];
  if (calls.length === 0)
    return ['No earlier call read time, randomness or locale from the host. Look for state that one run leaves behind for the next.'];
  return ['Earlier calls that read time, randomness or locale from the host, the latest first:', ...calls];
}

/** Type of an encoded event. */
function typeOf(event: string): string {
  const { body } = JSON.parse(event) as { readonly body: { readonly type: string } };
  return body.type;
}
