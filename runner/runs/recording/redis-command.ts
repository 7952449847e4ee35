/** Collects what one command of a Redis host does, with the commands of its script or transaction. */
import { MASK } from '../../../src/core/secrets/known-secrets.js';
import type { Observed } from '../../../src/core/observed.js';
import { cut } from '../../../src/core/values.js';

const [WORD_MAX, COMMAND_MAX, REPLY_MAX] = [48, 110, 80];
const INNER_MAX = 6;
const SCRIPT = /^eval(?:sha)?(?:_ro)?$/i;
/** Scripts often renew the TTL of all their keys, which is shown only if they write nothing else. */
const RENEWAL = /^p?expire(?:at)?$/i;

function shownCommand(words: readonly string[]): string {
  const secret = words.findIndex((word, at) => /^auth$/i.test(word) && (at === 0 || /^hello$/i.test(words[0] ?? '')));
  const shown = (secret === -1 ? words : [...words.slice(0, secret + 1), MASK]).map((word) => {
    const text = cut(Buffer.from(word, 'latin1').toString(), WORD_MAX);
    return /^\S+$/.test(text) ? text : JSON.stringify(text);
  });
  return cut(shown.join(' '), COMMAND_MAX);
}

export class RedisCommand {
  readonly #reads = new Set<string>();
  readonly #writes = new Set<string>();
  /** Of the inner command that is running. */
  #pendingWrites: string[] = [];
  readonly #innerWrites: string[] = [];
  readonly #renewals: string[] = [];

  uses(key: string, isWrite: boolean): void {
    if (isWrite) this.#pendingWrites.push(`key ${key}`);
    else this.#reads.add(`key ${key}`);
  }

  ranInside(words: readonly string[]): void {
    const written = this.#pendingWrites.splice(0);
    if (written.length === 0) return;
    if (RENEWAL.test(words[0] ?? '')) return void this.#renewals.push(shownCommand(words));
    for (const name of written) this.#writes.add(name);
    this.#innerWrites.push(shownCommand(words));
  }

  /** @param reply empty for a command that waits, or that replies by messages of its own. */
  ended(words: readonly string[], reply: string): Observed {
    const writes = [...new Set([...this.#writes, ...this.#pendingWrites])];
    const inner = this.#innerWrites.length > 0 ? this.#innerWrites : this.#renewals;
    const listed = [...inner.slice(0, INNER_MAX), ...(inner.length > INNER_MAX ? [`${inner.length - INNER_MAX} more`] : [])].join('; ');
    const command = SCRIPT.test(words[0] ?? '') ? 'a script' : shownCommand(words);
    return {
      request: listed === '' ? command : `${command} (${listed})`,
      result: reply === '' ? (/subscribe$/i.test(words[0] ?? '') ? '' : 'blocks') : cut(reply, REPLY_MAX),
      reads: [...this.#reads].filter((name) => !writes.includes(name)),
      writes,
    };
  }
}
