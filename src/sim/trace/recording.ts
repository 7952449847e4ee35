/** What only a recorded run keeps: its trace, and the files of the project that its programs have read. */
import type { NodeId } from '../../core/ports.js';
import type { TraceEvent } from '../../core/trace.js';

export class Recording {
  readonly trace: TraceEvent[] = [];
  /** Digests by path. Programs of several projects can read different files at one path. */
  readonly #files = new Map<string, Set<string>>();

  /** It is no event, because its process or the whole run is over. */
  keepUnfinishedLine(node: NodeId, text: string): void {
    const last = this.trace.at(-1);
    if (last !== undefined && text !== '') (last.unfinishedLines ??= []).push({ node, text });
  }

  read(path: string, digest: string): void {
    this.#files.set(path, (this.#files.get(path) ?? new Set<string>()).add(digest));
  }

  files(): Map<string, string> {
    return new Map([...this.#files].map(([path, digests]) => [path, [...digests].sort().join('+')]));
  }
}
