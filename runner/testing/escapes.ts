/**
 * Finds code that left the simulation: a package that took `setTimeout` out of the global object before the simulator was loaded runs in
 * real time, and its run would pass for nothing.
 */
import { createHook } from 'node:async_hooks';
import type { Run } from '../../src/core/run.js';
import { isSimulating, unguarded } from '../../src/sim/guard/gate.js';
import { packageRoot } from '../spec-checking/model-checkers/package-root.js';

/** Kinds of Node's async resources that only the real world has. */
const REAL: Readonly<Record<string, string>> = {
  Timeout: 'setTimeout',
  Immediate: 'setImmediate',
  TCPWRAP: 'a network connection',
  TCPCONNECTWRAP: 'a network connection',
  GETADDRINFOREQWRAP: 'a DNS look-up',
  FSREQCALLBACK: 'a file operation',
  FSREQPROMISE: 'a file operation',
  PROCESSWRAP: 'a child process',
};
const FRAMES_MAX = 30;

export interface Escape {
  readonly what: string;
  readonly stack: string;
}

/** What escaped code leaves behind. Others come and go with threads and files of the tool. */
const LEFT_BEHIND: ReadonlySet<string> = new Set(['Timeout', 'Immediate', 'TCPSocketWrap', 'TCPServerWrap', 'TCPWRAP', 'ProcessWrap']);

const waiting = (): readonly string[] => unguarded(() => process.getActiveResourcesInfo()).filter((kind) => LEFT_BEHIND.has(kind));
/** The simulator sets an immediate itself, for its next turn. */
const waitingInTurn = (): number => waiting().filter((kind) => kind !== 'Immediate').length;

/**
 * Counts the resources of the real world, which is cheap enough for every run. It also counts around each turn of the simulator: a timer of the
 * test runner that ends between two turns would hide a new one.
 */
export class ResourceCount {
  readonly #before = waiting().length;
  #grewInTurn = false;

  get hasGrown(): boolean {
    return this.#grewInTurn || waiting().length > this.#before;
  }

  around(turn: () => void): void {
    const before = waitingInTurn();
    turn();
    this.#grewInTurn ||= waitingInTurn() > before;
  }
}

/** Runs something while every real resource that simulated code creates is reported. Slow: it watches each promise. */
export async function watchingEscapes<T>(work: () => Promise<T>): Promise<{ readonly value: T; readonly escape: Escape | undefined }> {
  let escape: Escape | undefined;
  const hook = createHook({
    init(_id, kind) {
      const what = Object.hasOwn(REAL, kind) ? REAL[kind] : undefined;
      if (what === undefined || escape !== undefined || !isSimulating()) return;
      const limit = Error.stackTraceLimit;
      Error.stackTraceLimit = FRAMES_MAX;
      escape = {
        what,
        stack: (new Error('escaped').stack ?? '')
          .split('\n')
          .slice(2) // the message, and this hook
          .filter((line) => !/\(?node:/.test(line))
          .join('\n'),
      };
      Error.stackTraceLimit = limit;
    },
  }).enable();
  try {
    return { value: await work(), escape };
  } finally {
    hook.disable();
  }
}

const OWN = packageRoot();

/** The package that a stack begins in, or its file. */
const originOf = (stack: string): string => {
  const first = stack.split('\n').find((line) => !line.includes(OWN)) ?? '';
  const [, name] = /node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/.exec(first) ?? [];
  if (name !== undefined) return `package ${name}`;
  return first === '' ? 'the program' : `the program (${first.trim().replace(/^at /, '')})`;
};

export const escapedRun = (run: Run, { what, stack }: Escape): Run => ({
  ...run,
  verdict: 'crash',
  reason: `${originOf(stack)} used the real ${what}, which no simulation can repeat: it took the function when it was loaded. In a test, import 'kelpie-dst/vitest' before it; elsewhere, run the simulation with 'kelpie-dst run --scenario FILE'\n${stack}`,
});
