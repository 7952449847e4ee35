/** Caveats for the ways in which tests disturb each other in Vitest, and cannot in their simulations. */
import type { RunnerTask } from 'vitest';
import type { Caveat } from '../../../src/core/run.js';
import type { LeftMock } from './run-mocks.js';

/** By file or suite. A mock of a hook would otherwise be named for each test. */
const mentioned = new WeakMap<object, Set<string>>();

function isNewIn(scope: object, what: string): boolean {
  const known = mentioned.get(scope) ?? new Set<string>();
  mentioned.set(scope, known);
  return !known.has(what) && known.add(what).has(what);
}

const runs = ({ mode }: RunnerTask): boolean => mode === 'run' || mode === 'only' || mode === 'queued';

const siblingsOf = (task: RunnerTask): readonly RunnerTask[] => (task.suite ?? task.file).tasks.filter(runs);

const isLast = (task: RunnerTask): boolean => siblingsOf(task).at(-1) === task && (task.suite === undefined || isLast(task.suite));

/** The test itself, or the suite around it, that Vitest starts together with a neighbour. */
function overlapping(task: RunnerTask): RunnerTask | undefined {
  const siblings = siblingsOf(task);
  const at = siblings.indexOf(task);
  if (task.concurrent === true && [siblings[at - 1], siblings[at + 1]].some((other) => other?.concurrent === true)) return task;
  return task.suite && overlapping(task.suite);
}

const NOT_CONCURRENT: Caveat = {
  id: 'not-concurrent',
  text: 'This test and its neighbours are marked concurrent, but each simulation runs alone, so their effects on each other are not checked. Start their work together in one test.',
};

export class HiddenEffects {
  readonly #task: RunnerTask;
  #previous: readonly LeftMock[] = [];
  readonly #left = new Set<string>();

  constructor(task: RunnerTask) {
    this.#task = task;
  }

  /** An object that two runs have mocked outlives them, so other tests can reach it. */
  undone(mocks: readonly LeftMock[]): void {
    for (const { name, target } of mocks) if (this.#previous.some((other) => other.target === target)) this.#left.add(name);
    if (mocks.length > 0) this.#previous = mocks;
  }

  /** Call it once, when the test has passed. */
  caveats(): readonly Caveat[] {
    const task = this.#task;
    const caveats: Caveat[] = [];
    const concurrent = overlapping(task);
    if (concurrent !== undefined && isNewIn(concurrent.suite ?? task.file, NOT_CONCURRENT.id)) caveats.push(NOT_CONCURRENT);
    const left = isLast(task) ? [] : [...this.#left].filter((name) => isNewIn(task.file, name));
    if (left.length > 0) {
      const text = `The test leaves mocks behind: ${left.join(', ')}. They are undone after each run, but in plain Vitest the next tests would get them. Restore them in afterEach.`;
      caveats.push({ id: 'mocks-left', text });
    }
    return caveats;
  }
}
