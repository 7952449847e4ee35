/** Names the call of I/O that a run repeats without end: from event to event, or within one that never returns. Both take samples of the stack. */
import { grouped } from '../../../reports/text.js';
import { listenForIo } from '../../../src/core/io-calls.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import { FRAMES_DEEP, USER } from '../../../src/node/call-sites.js';
import { framesBelow, unguarded } from '../../../src/sim/guard/gate.js';
import { stackHere, userLine } from '../source-lines.js';
import { realMs } from '../stall.js';
import type { CallOrigins } from './call-origins.js';
import { authorOf, isLogic, lineOfFrame } from './package-lines.js';
import { VERBS } from './process-steps.js';

/** A prime, so that the samples reach every call of a loop. */
const CALLS_PER_SAMPLE = 127;
/** More than heartbeats reach while a run waits for its end. Stories show slower repetitions. */
const CALLS_MIN = 5_000;
/** A call that no sample has seen in this last part of the run is over. */
const LAST_SHARE = 0.1;
/** An event that is this old gets a sample so often. */
const SAMPLE_MS = 200;

const CALL_VERBS: typeof VERBS = { ...VERBS, send: 'sends to', close: 'closes', size: 'reads the size of', empty: 'calls' };

/** In the user's code, or in the package whose logic makes the call. */
function callingLine(): string | undefined {
  const frame = framesBelow(callingLine, FRAMES_DEEP).find(isLogic);
  if (frame === undefined) return undefined;
  return (authorOf(frame) === USER ? unguarded(() => userLine(stackHere(FRAMES_DEEP))) : undefined) ?? lineOfFrame(frame);
}

const callText = (operation: string, target: string, line: string | undefined): string =>
  `${CALL_VERBS[operation] ?? operation} ${target}${line === undefined ? '' : `  (${line})`}`;

interface Repeated {
  readonly node: NodeId;
  readonly text: string;
  readonly calls: number;
  readonly lastMicros: Micros;
}

/** For a recorded run. */
export class RepeatedCalls {
  /** By host, operation and line. The code of the run bounds it. */
  readonly #seen = new Map<string, Repeated>();

  /** Returns the function that stops it. */
  listen(origins: Pick<CallOrigins, 'now' | 'origin'>): () => void {
    let count = 0;
    return listenForIo((node, operation, target) => {
      if (++count % CALLS_PER_SAMPLE !== 0) return;
      const line = callingLine() ?? origins.origin?.line;
      if (line === undefined) return;
      const key = `${node} ${operation} ${line}`;
      const calls = (this.#seen.get(key)?.calls ?? 0) + CALLS_PER_SAMPLE;
      this.#seen.set(key, { node, text: callText(operation, target, line), calls, lastMicros: origins.now });
    });
  }

  /** The most frequent one that goes on until the end, as a sentence. */
  endless(endMicros: Micros): string | undefined {
    const lasting = [...this.#seen.values()].filter(({ lastMicros }) => endMicros - lastMicros <= LAST_SHARE * endMicros);
    const [most] = lasting.sort((a, b) => b.calls - a.calls);
    if (most === undefined || most.calls < CALLS_MIN) return undefined;
    return `${most.node} keeps repeating a call, about ${grouped(Number(most.calls.toPrecision(2)))} times so far: ${most.text}`;
  }
}

/**
 * For a watchdog. Returns the function that stops it.
 * @param step changes with every event.
 * @param seen gets a sentence again and again while an event lasts and makes calls.
 */
export function watchLongEvents(step: () => number, seen: (sentence: string) => void): () => void {
  let [count, lastStep, sinceMs] = [0, -1, 0];
  return listenForIo((node, operation, target) => {
    if (++count % CALLS_PER_SAMPLE !== 0) return;
    const nowMs = realMs();
    if (step() !== lastStep) [lastStep, sinceMs] = [step(), nowMs];
    if (nowMs - sinceMs < SAMPLE_MS) return;
    sinceMs = nowMs;
    seen(`${node} keeps making calls without returning, such as: ${callText(operation, target, callingLine())}`);
  });
}
