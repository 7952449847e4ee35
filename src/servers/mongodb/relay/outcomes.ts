/** Commands and replies as the events of lockstep want them. */
import type { Command as Described, Outcome } from '../../lockstep/relay.js';
import { resultOf, textOf } from '../command-text.js';
import {
  changesIn,
  collectionsOf,
  type Command,
  failureOf,
  isInTransaction,
  isOk,
  nameOf,
  type Reply,
  writesDocuments,
} from '../commands.js';
import type { Transaction } from './transactions.js';

const asResource = (name: string): string => `collection ${name}`;

export function described(command: Command, transaction: Transaction | undefined): Described {
  const { reads, writes } = collectionsOf(command);
  return {
    text: textOf(command),
    transaction: transaction?.number ?? 0,
    reads: reads.filter((name) => !writes.includes(name)).map(asResource),
    writes: writes.map(asResource),
  };
}

function commits(command: Command, reply: Reply, transaction: Transaction | undefined): boolean {
  if (nameOf(command) === 'commitTransaction') return isOk(reply) && (transaction?.written.size ?? 0) > 0;
  return !isInTransaction(command) && writesDocuments(command) && changesIn(reply) > 0;
}

/** @param hasEnded whether its transaction has */
export function outcomeOf(command: Command, reply: Reply, transaction: Transaction | undefined, hasEnded: boolean): Outcome {
  const failure = failureOf(reply);
  return {
    ...described(command, transaction),
    result: resultOf(command, reply),
    ...(failure !== undefined && { errorCode: failure.codeName ?? String(Number(failure.code)) }),
    ...(hasEnded && { endsTransaction: true }),
    ...(commits(command, reply, transaction) && { hasCommitted: true }),
  };
}
