/** What programs print, as far as two runs of one case must agree on it. */
import { RollingHash, type TraceEvent } from './trace.js';

/** What a host has printed with one call. */
export interface Printed extends Pick<TraceEvent, 'at' | 'node'> {
  readonly text: string;
}

/**
 * Stack frames, as lines, which may begin with a color, or inside of a JSON string. They name the simulator's own frames, which depend on the command, and on whether source maps
 * are read. A frame has a location, which tells it from an indented line like `at noon`.
 */
const STACK_FRAME =
  /(?:\n|^)(?: *\p{Cc}\[\d+m)* +(?:at (?=.*(?:[/\\]|\.[a-z]+\W*\w*:\d|\]:\d|node:|<anonymous>|\((?:native|index \d+|unknown location)\)))|\.\.\. \d+ lines matching cause stack trace).*|\\n +at (?:[^"\\]|\\[^n])*/gu;

/** A printed line without its stack frames. */
export const comparableOutput = (text: string): string => text.replace(STACK_FRAME, '');

/** Identifies the output of a run. It is no part of the trace hash, because errors print paths of their machine. */
export class OutputHash {
  #hash: RollingHash | undefined;

  add(node: string, text: string): void {
    const comparable = comparableOutput(text);
    if (comparable === '') return;
    this.#hash ??= new RollingHash();
    this.#hash.value([node, comparable]);
  }

  /** Undefined if nothing was printed. */
  digest(): string | undefined {
    return this.#hash?.digest();
  }
}

interface Hashes {
  readonly traceHash: string;
  readonly outputHash?: string | undefined;
}

/** How a repetition of a case on the same machine differs from the first run, in words. Undefined if it does not. */
export function differenceOf(first: Hashes, second: Hashes): string | undefined {
  if (first.traceHash !== second.traceHash) return `trace hash ${first.traceHash || 'none'}, then ${second.traceHash || 'none'}`;
  return first.outputHash === second.outputHash ? undefined : 'equal events, but the programs printed something else';
}
