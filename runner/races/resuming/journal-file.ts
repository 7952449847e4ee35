/** A file of values by key, to which a search appends. They hold responses and rows, so each is encrypted. */
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync, truncateSync } from 'node:fs';
import { deserialize, serialize } from 'node:v8';
import { constants, gzipSync, gunzipSync } from 'node:zlib';
import { messageOf } from '../../../src/core/values.js';
import { decrypted, encrypted } from '../../../src/servers/schema/data-cache.js';

const NAME_BYTES = 16;
const HEAD_BYTES = NAME_BYTES + 4;
const BYTES_MAX = 1_000_000_000;

export class JournalFile {
  /** Why it no longer takes values. */
  failure: string | undefined;
  readonly #path: string;
  readonly #secret: Buffer;
  /** Those of earlier commands. */
  readonly #stored = new Map<string, Buffer>();
  #bytes = 0;

  constructor(path: string, secret: Buffer) {
    this.#path = path;
    this.#secret = secret;
    const content = existsSync(path) ? readFileSync(path) : Buffer.alloc(0);
    while (this.#bytes + HEAD_BYTES <= content.length) {
      const at = this.#bytes;
      const end = at + HEAD_BYTES + content.readUInt32BE(at + NAME_BYTES);
      if (end > content.length) break;
      this.#stored.set(content.toString('hex', at, at + NAME_BYTES), content.subarray(at + HEAD_BYTES, end));
      this.#bytes = end;
    }
    // A command that was killed may have left a part of its last value.
    if (this.#bytes < content.length) truncateSync(path, this.#bytes);
  }

  /** Undefined if it is missing or damaged, or was written with another secret. */
  get<T>(key: string): { readonly value: T } | undefined {
    const stored = this.#stored.get(this.#nameOf(key).toString('hex'));
    try {
      return stored && { value: deserialize(gunzipSync(decrypted(this.#secret, stored))) as T };
    } catch {
      return undefined;
    }
  }

  /** A failure does not end the search. */
  add(key: string, value: unknown): void {
    if (this.failure !== undefined) return;
    try {
      const content = encrypted(this.#secret, gzipSync(serialize(value), { level: constants.Z_BEST_SPEED }));
      const entry = Buffer.concat([this.#nameOf(key), Buffer.alloc(HEAD_BYTES - NAME_BYTES), content]);
      entry.writeUInt32BE(content.length, NAME_BYTES);
      this.#bytes += entry.length;
      if (this.#bytes > BYTES_MAX) throw new Error(`its runs take more than ${BYTES_MAX / 1e9} GB`);
      appendFileSync(this.#path, entry, { mode: 0o600 });
    } catch (error) {
      this.failure = messageOf(error);
    }
  }

  #nameOf(key: string): Buffer {
    return createHash('sha256').update(this.#secret).update(key).digest().subarray(0, NAME_BYTES);
  }
}
