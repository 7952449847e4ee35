/** The statements of a PostgreSQL client. One begins with Parse or Bind, because a query takes its snapshot before Execute. */
import { Fields, type Message, MessageReader } from '../../../servers/postgres/messages.js';
import type { Protocol } from '../../../wire/protocol.js';
import { sqlOperation } from '../../../wire/sql.js';

export const POSTGRES = 'PostgreSQL';

/** The tag of CommandComplete, which only ReadyForQuery follows. */
const NO_ROWS = /(?:INSERT 0|UPDATE|DELETE|MERGE) 0\b/;
const TAG_BYTES_MAX = 20;

export const postgresProtocol: Protocol = () => {
  const reader = new MessageReader('client');
  const prepared = new Map<string, string>();
  /** What the last Parse has begun, until its Bind. */
  let unbound: string | undefined;

  function parse(fields: Fields): string {
    const name = fields.string();
    unbound = fields.string();
    prepared.set(name, unbound);
    return unbound;
  }

  function bind(fields: Fields): string | undefined {
    // The name of the portal.
    fields.string();
    const name = fields.string();
    const sql = prepared.get(name) ?? `execute ${name}`;
    const hasBegun = unbound === sql;
    unbound = undefined;
    return hasBegun ? undefined : sql;
  }

  function begunBy(message: Message): string | undefined {
    const fields = new Fields(message);
    if (message.type === 'Q') return fields.string();
    if (message.type === 'P') return parse(fields);
    return message.type === 'B' ? bind(fields) : undefined;
  }

  return {
    sent(bytes) {
      const statements = reader.read(bytes).flatMap((message) => begunBy(message) ?? []);
      return statements.map((sql) => sqlOperation(POSTGRES, sql));
    },
    received: (bytes) => NO_ROWS.test(bytes.subarray(-TAG_BYTES_MAX).toString('latin1')),
  };
};
