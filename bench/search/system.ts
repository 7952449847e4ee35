/** The contract of this directory: a small system with one classic bug, which a flag repairs. Also what the systems share. */
import { type Disk, type HostContext, type JsonValue, readFully, type SimulationProgram, writeFully } from '../../runner/entries/index.js';

export interface System {
  readonly name: string;
  /** The bug, in a few words. */
  readonly bug: string;
  /** A storm that has not found the bug after this many seeds gives up. */
  readonly seedsMax?: number;
  program(hasBug: boolean): SimulationProgram;
}

/** The systems end on an error of their disk, and rely on a restart. */
export const OPTIONS = { faults: 'swarm', failsOnCrash: false } as const;

export const SUPERVISED = { restart: 'on-failure' } as const;
/** For stores that keep their data in variables of the simulation, and so must not crash. */
export const OUTSIDE = { outside: true } as const;

const RETRY_MS = 200;

/** Repeats a request until it has a response. */
export async function insist<T = JsonValue>(host: HostContext, to: string, body: JsonValue): Promise<T> {
  for (;;) {
    try {
      return (await host.request(to, body)) as T;
    } catch {
      await host.sleep(RETRY_MS);
    }
  }
}

/** Runs tasks one after another. An error ends the process, because nobody knows what its disk has then. */
export function inTurn(): <T>(task: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (task) => {
    const result = last.then(task);
    last = result;
    // This promise has no handler.
    void result.then(() => undefined);
    return result;
  };
}

export async function readText(disk: Disk, path: string): Promise<string> {
  const file = await disk.open(path, 'write');
  const bytes = await readFully(file, 0, await file.size());
  await file.close();
  return new TextDecoder().decode(bytes);
}

export async function writeText(disk: Disk, path: string, text: string, syncs = true): Promise<void> {
  const file = await disk.open(path, 'write');
  await file.truncate(0);
  await writeFully(file, 0, new TextEncoder().encode(text));
  if (syncs) await file.sync();
  await file.close();
}

/** Replaces a file atomically and durably. */
export async function save(disk: Disk, path: string, value: JsonValue): Promise<void> {
  await writeText(disk, `${path}.next`, JSON.stringify(value));
  await disk.rename(`${path}.next`, path);
  await disk.syncDirectory('.');
}

/** What `save` has stored. It is durable afterwards, even if the last process ended before its sync. */
export async function load<T>(disk: Disk, path: string, initial: T): Promise<T> {
  const text = await readText(disk, path);
  await disk.syncDirectory('.');
  return text === '' ? initial : (JSON.parse(text) as T);
}
