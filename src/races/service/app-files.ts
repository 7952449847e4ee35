/** The files of the app's instances. They are not restored between warm trials, so a trial that changes one must be the last of its run. */
import { type Fact, isAppendOnly } from '../facts.js';
import { matcherOf, unique } from '../judge/paths.js';
import { fileFacts } from '../stores/files.js';
import type { Tap } from './tap.js';

export class AppFiles {
  /** Instances that an earlier warm trial has started, and that a cold run of this trial would not have. */
  unused: readonly string[] = [];
  readonly #processes: Tap['processes'];
  readonly #isIgnored: (source: string) => boolean;
  /** By instance. */
  readonly #marked = new Map<string, ReadonlyMap<string, string>>();

  constructor(processes: Tap['processes'], ignore: readonly string[]) {
    this.#processes = processes;
    this.#isIgnored = matcherOf(ignore);
  }

  facts(): readonly Fact[] {
    return this.#instances().flatMap((instance) => this.#factsOf(instance));
  }

  /** Takes the files as they are now for unchanged, as after a start. */
  mark(instances = this.#instances()): void {
    for (const instance of instances) this.#marked.set(instance, this.#dataOf(instance));
  }

  /** The sources of the files that were written or removed since their mark, without logs and ignored files. */
  changed(): readonly string[] {
    const changes = this.#instances().flatMap((instance) => {
      const before = this.#marked.get(instance) ?? new Map<string, string>();
      const now = this.#dataOf(instance);
      return [...before, ...now].filter(([file]) => before.has(file) !== now.has(file));
    });
    return unique(changes.map(([, source]) => source));
  }

  #instances(): readonly string[] {
    return [...this.#processes.keys()].filter((instance) => !this.unused.includes(instance));
  }

  #factsOf(instance: string): readonly Fact[] {
    const process = this.#processes.get(instance);
    return process === undefined ? [] : fileFacts(process);
  }

  /** The source of each file, by its path and content. */
  #dataOf(instance: string): ReadonlyMap<string, string> {
    const data = this.#factsOf(instance).filter((file) => !isAppendOnly(file) && !this.#isIgnored(file[0]));
    return new Map(data.map(([source, value]) => [JSON.stringify(value), source]));
  }
}
