/** Where the code of actors has used `ctx`, so that a failure of a repeat can name a line. */
import { Attached } from '../../src/core/attached.js';
import type { Hosts } from '../../src/core/hosts.js';

/** A use of the state, which then had this value. */
export interface StateUse {
  readonly at: Error;
  readonly state: unknown;
}

/** What the latest run of an actor has done. */
export interface RunLines {
  lastEffect?: Error;
  thrown?: unknown;
  /** It has listed its reminders, whose due times differ between runs. */
  hasListedReminders?: true;
  /** By the name of what was written. Only a rehearsal notes these two. */
  readonly writes?: Map<string, Error>;
  readonly stateUses?: StateUse[];
}

/** Of all nodes of a simulation, since an operation may run again on another one. */
export class CodeLines {
  readonly #calls = new Map<string, Error>();
  readonly #runs = new Map<string, RunLines>();
  readonly #rehearsing = new Set<string>();

  beginRun(actor: string): RunLines {
    const run: RunLines = this.#rehearsing.delete(actor) ? { writes: new Map(), stateUses: [] } : {};
    this.#runs.set(actor, run);
    return run;
  }

  /** The next run of the actor is a rehearsal. */
  rehearse(actor: string): void {
    this.#rehearsing.add(actor);
  }

  isRehearsing(actor: string): boolean {
    return this.runOf(actor).writes !== undefined;
  }

  runOf(actor: string): RunLines {
    return this.#runs.get(actor) ?? {};
  }

  /** @param target the actor itself for a record. */
  noteCall(actor: string, target: string, operation: string, at: Error): void {
    this.#calls.set(`${actor} ${target} ${operation}`, at);
    this.runOf(actor).lastEffect = at;
  }

  callOf(actor: string, target: string, operation: string): Error | undefined {
    return this.#calls.get(`${actor} ${target} ${operation}`);
  }
}

const lines = new Attached<Hosts, CodeLines>();

export function codeLinesOf(hosts: Hosts): CodeLines {
  const found = lines.get(hosts) ?? new CodeLines();
  lines.set(hosts, found);
  return found;
}
