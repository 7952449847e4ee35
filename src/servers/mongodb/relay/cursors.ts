/** The server's cursor ids are random. Clients get numbers that count up instead. */
import type { Long } from 'bson';
import { bson } from '../bson.js';
import { collectionOf, type Command, isOk, nameOf, type Reply } from '../commands.js';
import type { Mongod } from './mongod.js';

interface Cursor {
  readonly id: Long;
  readonly ns: string;
}

export class Cursors {
  readonly #server: Mongod;
  readonly #open = new Map<number, Cursor>();
  #count = 0;

  constructor(server: Mongod) {
    this.#server = server;
  }

  /** With the server's id. An unknown one stays, and the server reports it. */
  toServer(command: Command): Command {
    if (nameOf(command) !== 'getMore') return command;
    return { ...command, getMore: this.#open.get(Number(command['getMore']))?.id ?? command['getMore'] };
  }

  /** @param command as the client has sent it */
  toClient(command: Command, reply: Reply): Reply {
    const continued = nameOf(command) === 'getMore' ? Number(command['getMore']) : undefined;
    const known = this.#open.get(continued ?? 0);
    const { cursor, errmsg } = reply;
    if (cursor?.id.isZero() === true) this.#open.delete(continued ?? 0);
    if (!isOk(reply) && known !== undefined) return { ...reply, errmsg: errmsg?.replaceAll(known.id.toString(), String(continued)) ?? '' };
    if (cursor === undefined || cursor.id.isZero()) return reply;

    const number = continued ?? ++this.#count;
    this.#open.set(number, { id: cursor.id, ns: cursor.ns });
    return { ...reply, cursor: { ...cursor, id: bson().Long.fromNumber(number) } };
  }

  /** Runs the command `killCursors`. */
  async kill(command: Command): Promise<Reply> {
    const ids = [command['cursors']].flat();
    const cursorsKilled = ids.filter((id) => this.#open.get(Number(id))?.ns === `${command.$db}.${collectionOf(command)}`);
    for (const id of cursorsKilled) await this.#kill(Number(id));
    return { cursorsKilled, cursorsNotFound: ids.filter((id) => !cursorsKilled.includes(id)), cursorsAlive: [], cursorsUnknown: [], ok: 1 };
  }

  async killAll(): Promise<void> {
    for (const number of this.#open.keys()) await this.#kill(number);
  }

  async #kill(number: number): Promise<void> {
    const { id, ns } = this.#open.get(number) as Cursor;
    const dot = ns.indexOf('.');
    this.#open.delete(number);
    await this.#server.ask({ killCursors: ns.slice(dot + 1), cursors: [id], $db: ns.slice(0, dot) });
  }
}
