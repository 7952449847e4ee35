/** Records the observations of one run, to check each instance as a whole. */
import type { Mapping } from '../../../src/core/mapping.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { RecordedInstance, Seen } from './trace.js';

interface Recording {
  readonly seen: Seen[];
  left: string | undefined;
}

/** Records the instances of one module. */
export class InstanceRecorder {
  readonly mapping: Mapping;
  readonly #instances = new Map<string, Recording>();
  readonly #observer: { observe(event: TraceEvent): void };
  #event: TraceEvent | undefined;

  constructor(mapping: Mapping) {
    this.mapping = mapping;
    this.#observer = mapping.start({
      see: (instance, observation) => {
        const recording = this.#instance(instance);
        // Observations after the end of an instance are ignored.
        if (recording.left === undefined && this.#event !== undefined) recording.seen.push({ observation, event: this.#event });
      },
      leave: (instance, why) => {
        this.#instance(instance).left ??= why;
      },
    });
  }

  observe(event: TraceEvent): void {
    const { eventTypes } = this.mapping;
    if (eventTypes !== undefined && !eventTypes.includes(event.body.type)) return;
    this.#event = event;
    this.#observer.observe(event);
  }

  /** In the order of their first observations. */
  instances(): readonly RecordedInstance[] {
    return [...this.#instances].map(([name, { seen, left }]) => ({ module: this.mapping.module, name, seen, left }));
  }

  #instance(name: string): Recording {
    const known = this.#instances.get(name);
    if (known !== undefined) return known;
    const recording: Recording = { seen: [], left: undefined };
    this.#instances.set(name, recording);
    return recording;
  }
}
