/** The messages of MongoDB's wire protocol: OP_MSG, and the older OP_QUERY with which drivers say hello. */
import { decodeAll, decodeAt, type Document, encode } from './bson.js';
import type { Command, Reply } from './commands.js';

const OP_REPLY = 1;
const OP_QUERY = 2_004;
const OP_MSG = 2_013;
/** Where the fields of the header begin. */
const AT = { requestId: 4, responseTo: 8, opCode: 12, flags: 16, sections: 20, replyCount: 32 };
const HEADER_BYTES = 16;
const BEFORE_BODY = { [OP_REPLY]: 36, [OP_MSG]: 21 };
const SKIP_AND_LIMIT_BYTES = 8;
const CHECKSUM_BYTES = 4;
const HAS_CHECKSUM = 1;
const MORE_TO_COME = 2;
const ALLOWS_STREAM = 1 << 16;
const BODY_SECTION = 0;

export interface Request {
  readonly id: number;
  readonly command: Command;
  readonly isLegacy: boolean;
  /** False with `w: 0`. */
  readonly wantsReply: boolean;
  /** Whether the client takes several replies to it. */
  readonly allowsStream: boolean;
}

const isKnown = (bytes: Buffer): boolean =>
  bytes.readInt32LE(0) > AT.sections && [OP_QUERY, OP_MSG, OP_REPLY].includes(bytes.readInt32LE(AT.opCode));

/** Bytes of another protocol count as one message, so that they are refused at once. */
export function messageLength(bytes: Buffer): number | undefined {
  if (bytes.length < HEADER_BYTES) return undefined;
  const length = isKnown(bytes) ? bytes.readInt32LE(0) : bytes.length;
  return length <= bytes.length ? length : undefined;
}

/** An OP_MSG has one body. Further sections have lists of documents, which become fields of it. */
export function bodyOf(message: Buffer, decode: (body: Buffer) => Document = decodeAt): Document {
  const end = message.length - (message.readInt32LE(AT.flags) & HAS_CHECKSUM ? CHECKSUM_BYTES : 0);
  const lists: Record<string, readonly Document[]> = {};
  let body: Document = {};
  for (let at = AT.sections; at < end; at += 1 + message.readInt32LE(at + 1)) {
    const section = message.subarray(at + 1, at + 1 + message.readInt32LE(at + 1));
    if (message[at] === BODY_SECTION) body = decode(section);
    else {
      const nameEnd = section.indexOf(0, Int32Array.BYTES_PER_ELEMENT);
      lists[section.toString('utf8', Int32Array.BYTES_PER_ELEMENT, nameEnd)] = decodeAll(section.subarray(nameEnd + 1));
    }
  }
  return { ...body, ...lists };
}

function legacyCommand(message: Buffer): Command {
  const nameEnd = message.indexOf(0, AT.sections);
  const [$db = ''] = message.toString('utf8', AT.sections, nameEnd).split('.');
  return { ...decodeAt(message, nameEnd + 1 + SKIP_AND_LIMIT_BYTES), $db };
}

/** Undefined if it is no request of this protocol. */
export function requestIn(message: Buffer): Request | undefined {
  if (!isKnown(message)) return undefined;
  const isLegacy = message.readInt32LE(AT.opCode) === OP_QUERY;
  try {
    return {
      id: message.readInt32LE(AT.requestId),
      command: isLegacy ? legacyCommand(message) : (bodyOf(message) as Command),
      isLegacy,
      wantsReply: isLegacy || (message.readInt32LE(AT.flags) & MORE_TO_COME) === 0,
      allowsStream: !isLegacy && (message.readInt32LE(AT.flags) & ALLOWS_STREAM) !== 0,
    };
  } catch {
    return undefined;
  }
}

function frame(opCode: keyof typeof BEFORE_BODY, responseTo: number, body: Document): Buffer {
  const message = Buffer.concat([Buffer.alloc(BEFORE_BODY[opCode]), encode(body)]);
  message.writeInt32LE(message.length, 0);
  message.writeInt32LE(responseTo, AT.responseTo);
  message.writeInt32LE(opCode, AT.opCode);
  if (opCode === OP_REPLY) message.writeInt32LE(1, AT.replyCount);
  return message;
}

export const commandMessage = (command: Command): Buffer => frame(OP_MSG, 0, command);

export const replyMessage = ({ id, isLegacy }: Request, reply: Reply): Buffer => frame(isLegacy ? OP_REPLY : OP_MSG, id, reply);

/** A reply that another will follow. */
export function streamedMessage(request: Request, reply: Reply): Buffer {
  const message = replyMessage(request, reply);
  message.writeInt32LE(MORE_TO_COME, AT.flags);
  return message;
}

/** The first hello of a driver describes the real machine, and no reply depends on that. */
export function withoutClient(message: Buffer): Buffer {
  const request = requestIn(message);
  if (request === undefined || !('client' in request.command)) return message;
  const start = request.isLegacy ? message.indexOf(0, AT.sections) + 1 + SKIP_AND_LIMIT_BYTES : BEFORE_BODY[OP_MSG];
  const { client: _client, ...command } = decodeAt(message, start);
  const shorter = Buffer.concat([message.subarray(0, start), encode(command)]);
  shorter.writeInt32LE(shorter.length, 0);
  return shorter;
}
