/**
 * A client of actors with sandboxes. Each command adds the name of its operation to a file and prints the file, so an answer shows commands that were
 * lost, ran twice or belong to another actor. Other commands reach a limit and must leave no trace.
 */
import { type CommandOutcome, type RunCommand, sandboxRef } from '../../../src/kelpie/sandboxes/commands.js';
import type { Micros } from '../../../src/core/ports.js';
import { hasFormOf, isExactly, mustFail } from './answer-checks.js';
import { type HistoryEntry, LONG_DEADLINE_MICROS, MIGRATION_REFUSALS, type Outcome } from './history.js';
import type { BaseOperation } from './draw-operations.js';
import type { WorkloadClient } from '../builders/kelpie-scenario.js';
import type { ClientContext } from '../builders/kelpie-system.js';

export type SandboxOperation = BaseOperation & { readonly box: string } & (
    | { readonly kind: 'append'; readonly wasm: boolean }
    | { readonly kind: 'suspend' }
    | { readonly kind: 'show' }
    /** A program that reaches a limit. */
    | { readonly kind: 'exceed'; readonly how: 'flood' | 'spin' }
    | { readonly kind: 'teleport'; readonly to: string }
  );

type Shown = { readonly marks: readonly string[] };

const FILE = 'log';
/** All its snapshots are checkpoints. A single other command could tie its files to an architecture that no node has after healing. */
const PORTABLE_BOX = 's2';
/** The time that `no-sandbox-is-left` gives a node to remove sandboxes that were left behind. */
const CLEAN_UP_MICROS: Micros = 9_000_000;
const TIMEOUT_MICROS: Micros = 1_000_000;
/** The error with which each program ends. */
const EXCEEDED = { flood: 'too-large', spin: 'timeout' } as const;

const show: RunCommand = { program: 'append', args: [FILE], timeoutMicros: TIMEOUT_MICROS };

export class SandboxClient implements WorkloadClient<SandboxOperation> {
  readonly #context: ClientContext;

  constructor(context: ClientContext) {
    this.#context = context;
  }

  async perform(operation: SandboxOperation): Promise<void> {
    const { client, history } = this.#context;
    const { op, box, deadlineMicros } = operation;
    switch (operation.kind) {
      case 'append':
        return this.#append(box, op, operation.wasm, deadlineMicros);
      case 'suspend':
        await history.record({ op, kind: 'suspend', args: { box }, answer: isExactly(null) }, () =>
          client.invoke(sandboxRef(box), 'suspend', null, { deadlineMicros }),
        );
        return;
      case 'show':
        await history.record(showEntry(op, box), () => this.#run(box, show, deadlineMicros));
        return;
      case 'exceed': {
        const { how } = operation;
        const command: RunCommand = { program: how, timeoutMicros: TIMEOUT_MICROS };
        await history.record({ op, kind: how, args: { box }, refusals: [EXCEEDED[how]], answer: mustFail }, () =>
          this.#run(box, command, deadlineMicros),
        );
        return;
      }
      case 'teleport': {
        const { to } = operation;
        await history.record({ op, kind: 'teleport', args: { box, to }, refusals: MIGRATION_REFUSALS, answer: isExactly(null) }, () =>
          client.migrate(sandboxRef(box), to, { deadlineMicros }),
        );
        return;
      }
    }
  }

  /** Adds a line, to check that the healed system runs commands. */
  probe(box: string): Promise<void> {
    return this.#append(box, this.#context.history.nextName(), false, LONG_DEADLINE_MICROS);
  }

  /** Adds a first line, after so many spaces. Repeats until it succeeds. */
  async begin(box: string, padding: number): Promise<void> {
    await this.#context.history.recordUntilSuccess(
      (op) => appendEntry(op, box),
      (op) => this.#run(box, { ...show, input: `${' '.repeat(padding)}${op}\n` }, LONG_DEADLINE_MICROS),
    );
  }

  /** Shows the files of all, and gives nodes the time to clean up. */
  async finish(boxes: readonly string[]): Promise<void> {
    for (const box of boxes) await this.#showUntilAnswered(box);
    await this.#context.platform.clock.sleep(CLEAN_UP_MICROS);
  }

  async #showUntilAnswered(box: string): Promise<void> {
    await this.#context.history.recordUntilSuccess(
      (op) => showEntry(op, box),
      () => this.#run(box, show, LONG_DEADLINE_MICROS),
    );
  }

  async #append(box: string, op: string, wasm: boolean, deadlineMicros: Micros): Promise<void> {
    const command: RunCommand = { ...show, program: wasm ? 'append.wasm' : 'append', input: `${op}\n` };
    await this.#context.history.record(appendEntry(op, box), () => this.#run(box, command, deadlineMicros));
  }

  async #run(box: string, command: RunCommand, deadlineMicros: Micros): Promise<Outcome<Shown>> {
    const answer = await this.#context.client.invoke(
      sandboxRef(box),
      'run',
      { ...command, portable: box === PORTABLE_BOX },
      { deadlineMicros },
    );
    if (answer.kind !== 'ok') return answer;
    const outcome = answer.result as CommandOutcome;
    if (outcome.kind === 'failed') return { kind: 'error', error: { code: outcome.code } };
    // A program that was aborted may have done its work.
    if (outcome.exitCode !== 0) return { kind: 'unknown', error: { code: `exit-${outcome.exitCode}` } };
    return {
      kind: 'ok',
      result: {
        marks: outcome.output
          .split('\n')
          .map((line) => line.trimStart())
          .filter((line) => line !== ''),
      },
    };
  }
}

const SHOWN = hasFormOf({ marks: [''] });
const shows = (box: string) => (result: Shown) => ({ target: sandboxRef(box).key, marks: result.marks, inOrder: true as const });

const showEntry = (op: string, box: string): HistoryEntry<Shown> => ({ op, kind: 'show', args: { box }, answer: SHOWN, shows: shows(box) });

const appendEntry = (op: string, box: string): HistoryEntry<Shown> => ({
  op,
  kind: 'append',
  args: { box },
  writes: [sandboxRef(box).key],
  answer: (result) => SHOWN(result) ?? ((result as Shown).marks.at(-1) === op ? undefined : `the file does not end with ${op}`),
  shows: shows(box),
});
