/** The sizes of the files in one directory of each process, as the probe at its disk has seen them. */
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { PerProcess } from '../processes.js';
import { applied, type Facts, forTypesOf, type On } from './row.js';

const FILE_TYPES = { 'probe.file': true, 'probe.removed': true } as const satisfies Partial<Record<EventBody['type'], true>>;

class FileSizes {
  readonly #directory: string;
  readonly #sizes = new PerProcess(() => new Map<string, number>());

  constructor(directory: string) {
    this.#directory = `${directory}/`;
  }

  holds(path: string): boolean {
    return path.startsWith(this.#directory);
  }

  observe(event: TraceEvent): undefined {
    const body = bodyOf(event);
    if (body.type === 'probe.removed') this.#sizes.of(event).delete(body.path);
    if (body.type === 'probe.file' && this.holds(body.path)) this.#sizes.of(event).set(body.path, body.bytes);
  }

  /** In the order in which the process of the event has first used them. */
  of(event: TraceEvent): readonly number[] {
    return [...this.#sizes.of(event).values()];
  }

  total(event: TraceEvent): number {
    return this.of(event).reduce((sum, bytes) => sum + bytes, 0);
  }
}

/** `counts` gets the sizes, with its event in them. After a fault of the disk they may be unknown, and nothing is counted. */
export function ofFiles({ truth }: Facts, directory: string, counts: (files: FileSizes) => On<number | undefined>): On<number | undefined> {
  const files = new FileSizes(directory);
  const on = counts(files);
  return forTypesOf([FILE_TYPES, on], (event) => {
    files.observe(event);
    return truth.untilMicros(['disk']) >= 0 ? undefined : applied(on, event);
  });
}
