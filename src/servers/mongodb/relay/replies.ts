/** Takes out of a reply what differs between two servers that have got the same commands. */
import { asDocument, type Document, without } from '../bson.js';
import { batchOf, type Command, type Failure, nameOf, type Reply } from '../commands.js';

const DROPPED = ['$clusterTime', 'operationTime', 'opTime', 'electionId'];
/** Of sessions, collections and index builds. What follows `dup key` is the user's data. */
const UUID_OR_DATA = /dup key: .*|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gs;
const ZERO_UUID = '00000000-0000-0000-0000-000000000000';

export const CODES = { LockTimeout: 24, MaxTimeMSExpired: 50, WriteConflict: 112, DuplicateKey: 11_000 } as const;

export const errorReply = (codeName: keyof typeof CODES, errmsg: string): Reply => ({ ok: 0, errmsg, code: CODES[codeName], codeName });

export const withoutServerIds = (message: string): string =>
  message
    .replace(UUID_OR_DATA, (match) => (match.startsWith('dup key') ? match : ZERO_UUID))
    .replace(/Timestamp\(\d+, \d+\)/g, 'Timestamp(0, 0)');

function cleanedFailure<T extends Failure>(failure: T): T {
  return failure.errmsg === undefined ? failure : { ...failure, errmsg: withoutServerIds(failure.errmsg) };
}

/** The server lists them by their UUIDs, and keeps `system.views` after the last view is gone. */
function listedCollections(reply: Reply): readonly Document[] {
  return batchOf(reply)
    .filter(({ name }) => !String(name).startsWith('system.'))
    .map((one) => ('info' in one ? { ...one, info: without(asDocument(one['info']), ['uuid']) } : one))
    .sort((a, b) => (String(a['name']) < String(b['name']) ? -1 : 1));
}

export function cleaned(command: Command, reply: Reply): Reply {
  const { writeErrors, cursor } = reply;
  return {
    ...cleanedFailure(without(reply, DROPPED)),
    ...(writeErrors && { writeErrors: writeErrors.map(cleanedFailure) }),
    ...(cursor && nameOf(command) === 'listCollections' && { cursor: { ...cursor, firstBatch: listedCollections(reply) } }),
  };
}
