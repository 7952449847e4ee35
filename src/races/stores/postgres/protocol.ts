/** The statements of a PostgreSQL client. One begins with Parse or Bind, because a query takes its snapshot before Execute. */
import { Fields, type Message, MessageReader, statusAfter } from '../../../servers/postgres/messages.js';
import type { Operation, Protocol, Reader } from '../../../wire/protocol.js';
import { sqlOperation } from '../../../wire/sql.js';

export const POSTGRES = 'PostgreSQL';

/** Tags of CommandComplete. */
const NO_ROWS = /^(?:INSERT 0|UPDATE|DELETE|MERGE) 0$/;
const NO_WRITE = /^(?:SELECT|BEGIN|START|COMMIT|SAVEPOINT|RELEASE|SET|LOCK)\b/;
/** The server replies to each of these with ReadyForQuery: the startup message, Query, Sync and FunctionCall. */
const ENDS_COMMAND = ['begin', 'Q', 'S', 'F'];
/** The reply to these is one byte, and no message. */
const NEGOTIATES = ['ssl', 'gss'];

class PostgresReader implements Reader {
  isInTransaction: boolean | undefined;
  bound: readonly string[] = [];
  readonly #requests = new MessageReader('client');
  readonly #replies = new MessageReader('server');
  readonly #prepared = new Map<string, string>();
  /** What the last Parse has begun, until its Bind. */
  #unbound: string | undefined;
  #lastType = '';
  #owedReplies = 0;
  readonly #tags: string[] = [];

  sent(bytes: Buffer): readonly Operation[] {
    const messages = this.#requests.read(bytes);
    this.isInTransaction = undefined;
    this.bound = [];
    this.#owedReplies += messages.filter(({ type }) => ENDS_COMMAND.includes(type)).length;
    // The data of COPY belongs to the command before it.
    this.#lastType = messages.findLast(({ type }) => !'dcf'.includes(type))?.type ?? this.#lastType;
    return messages.flatMap((message) => this.#begunBy(message) ?? []).map((sql) => sqlOperation(POSTGRES, sql));
  }

  received(bytes: Buffer): boolean {
    if (NEGOTIATES.includes(this.#lastType)) return false;
    let changesNothing = false;
    for (const reply of this.#replies.read(bytes)) {
      if (reply.type === 'C') this.#tags.push(new Fields(reply).string());
      if (reply.type !== 'Z') continue;
      const writes = this.#tags.splice(0).filter((tag) => !NO_WRITE.test(tag));
      changesNothing = writes.length > 0 && writes.every((tag) => NO_ROWS.test(tag));
      const isLast = --this.#owedReplies === 0 && ENDS_COMMAND.includes(this.#lastType) && this.#unbound === undefined;
      if (isLast) this.isInTransaction = statusAfter(reply.message) !== 'idle';
    }
    return changesNothing;
  }

  #begunBy(message: Message): string | undefined {
    const fields = new Fields(message);
    if (message.type === 'P') return this.#parse(fields);
    if (message.type === 'B') return this.#bind(fields);
    if (message.type !== 'Q') return undefined;
    this.#unbound = undefined;
    return fields.string();
  }

  #parse(fields: Fields): string {
    const name = fields.string();
    this.#unbound = fields.string();
    this.#prepared.set(name, this.#unbound);
    return this.#unbound;
  }

  #bind(fields: Fields): string | undefined {
    // The name of the portal.
    fields.string();
    const name = fields.string();
    const sql = this.#prepared.get(name) ?? `execute ${name}`;
    // The formats of the values.
    fields.list(() => fields.integer(2));
    this.bound = [...this.bound, ...fields.values().flatMap((value) => value?.toString() ?? [])];
    const hasBegun = this.#unbound === sql;
    this.#unbound = undefined;
    return hasBegun ? undefined : sql;
  }
}

export const postgresProtocol: Protocol = () => new PostgresReader();
