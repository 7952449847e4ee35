/** The commands of a MongoDB client as operations. */
import type { Operation, Protocol, Verb } from '../../wire/protocol.js';
import { Messages } from '../lockstep/wire.js';
import { filterOf, methodOf, textOf } from './command-text.js';
import {
  changesIn,
  changesSchema,
  collectionOf,
  collectionsOf,
  type Command,
  endsTransaction,
  isInTransaction,
  isUpsert,
  nameOf,
  outputOf,
  type Reply,
  statementsOf,
  usesData,
  writesDocuments,
} from './commands.js';
import { bodyOf, messageLength, requestIn } from './messages.js';

export const MONGODB = 'MongoDB';

/** An ObjectId, a UUID or a long number. */
const ID = /[\da-f]{24}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\d{4,}/gi;

/** The collections of all tenants or all years share one name. */
export const withoutIds = (name: string): string => name.replace(ID, '#');

/** Such as `updateOne tickets {_id,owner}`. It lacks the update, because Mongoose sends only the fields that have changed. */
function signatureOf(command: Command): string {
  const fields = Object.keys(filterOf(command));
  const parts = [methodOf(command), collectionOf(command), fields.length === 0 ? '' : `{${fields.join()}}`];
  return withoutIds(parts.filter((part) => part !== '').join(' '));
}

function verbOf(command: Command): Verb {
  if (endsTransaction(command) || changesSchema(command)) return 'none';
  if (!writesDocuments(command)) return outputOf(command) === undefined ? 'read' : 'insert';
  const name = nameOf(command);
  if (name === 'insert' || statementsOf(command).some(isUpsert)) return 'insert';
  return name === 'delete' || command['remove'] === true ? 'delete' : 'update';
}

function operationOf(command: Command): Operation {
  const hasOutput = outputOf(command) !== undefined;
  return {
    protocol: MONGODB,
    text: textOf(command),
    signature: signatureOf(command),
    verb: verbOf(command),
    keys: [],
    collections: { database: command.$db, ...collectionsOf(command) },
    isWrite: writesDocuments(command) || hasOutput,
    isStep: true,
    transaction: endsTransaction(command) ? 'end' : undefined,
    session: isInTransaction(command) ? command.lsid?.id.toString('hex') : undefined,
    changesSchema: changesSchema(command),
    hasQuery: hasOutput,
    hasGapWithin: statementsOf(command).some(isUpsert),
  };
}

/** A transaction begins with its first command, which therefore counts as two operations. */
function operationsOf(command: Command): readonly Operation[] {
  if (!usesData(command) && !endsTransaction(command)) return [];
  const operation = operationOf(command);
  if (command.startTransaction !== true) return [operation];
  const begin: Operation = {
    protocol: MONGODB,
    text: 'startTransaction',
    signature: 'startTransaction',
    verb: 'none',
    keys: [],
    isWrite: false,
    isStep: false,
    transaction: 'begin',
    session: operation.session,
    takesSnapshot: true,
  };
  return [begin, operation];
}

function changesNothing(reply: Reply): boolean {
  const { numIndexesBefore, numIndexesAfter } = reply;
  return numIndexesBefore === undefined ? changesIn(reply) === 0 : Number(numIndexesBefore) === Number(numIndexesAfter);
}

export const mongodbProtocol: Protocol = () => {
  const requests = new Messages(messageLength);
  const replies = new Messages(messageLength);
  let hasCount = false;
  return {
    sent: (bytes) =>
      requests.in(bytes).flatMap((message) => {
        const command = requestIn(message)?.command;
        hasCount = command !== undefined && (writesDocuments(command) || nameOf(command) === 'createIndexes');
        return command === undefined ? [] : operationsOf(command);
      }),
    received: (bytes) => replies.in(bytes).some((message) => hasCount && changesNothing(bodyOf(message))),
  };
};
