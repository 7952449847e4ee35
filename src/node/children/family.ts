/** What a process needs to start further processes and threads, and the line between it and one of them. */
import { AsyncResource } from 'node:async_hooks';
import type { ChildKind, RunningProcess } from '../../core/environment.js';
import { Mailbox } from '../../sim/guard/mailbox.js';
import type { Launch, OwnProcess } from '../process/own-process.js';

export interface Preload {
  readonly specifier: string;
  /** Decides which of a package's exports is loaded. */
  readonly manner: 'require' | 'import';
}

/** What a child runs. */
export interface Script {
  /** An absolute path on the host, or code. */
  readonly main: { readonly path: string } | { readonly source: string; readonly name: string };
  /** Modules that are loaded before. */
  readonly preloads: readonly Preload[];
}

/** Modules of Node that a child has in another form than its parent. Called as the child, before its first code. */
export type ChildModules = (child: Family) => Readonly<Record<string, unknown>>;

export interface Family {
  readonly own: OwnProcess;
  start(kind: ChildKind, script: Script, launch: (child: RunningProcess) => Launch, modules: ChildModules): OwnProcess;
}

/** Runs actions in another process, in their order. */
export class Line {
  readonly #mailbox = new Mailbox<() => void>();

  post(action: () => void): void {
    this.#mailbox.post(action);
  }

  /** Actions wait until the process has called this, and run in the async context of that call. */
  open({ ambient }: RunningProcess): void {
    const context = new AsyncResource('SimulatedPipe');
    this.#mailbox.open(ambient, (action) => context.runInAsyncScope(action));
  }
}

/** Keeps a process running, unless `unref` was called. */
export class Hold {
  readonly #take: () => () => void;
  #release: (() => void) | undefined;
  #isOver = false;

  constructor(running: RunningProcess, resource: string) {
    this.#take = () => running.hold(resource);
    this.ref();
  }

  ref(): void {
    if (!this.#isOver) this.#release ??= this.#take();
  }

  unref(): void {
    this.#release?.();
    this.#release = undefined;
  }

  end(): void {
    this.#isOver = true;
    this.unref();
  }
}
