/** What the app sends to a host that is no store. The first write shows the protocol. */
import { NAMING_BYTES_MAX, operationBegunBy } from '../../../core/operations/request-operation.js';
import { isReadMethod, requestLineOf } from '../../../wire/http.js';
import type { Operation, Protocol, Reader } from '../../../wire/protocol.js';
import type { Access } from '../../access.js';
import { callRoute } from '../../sources.js';
import { END_OF_MAIL, SMTP_GREETING } from './mail.js';

/** The method of a call that is a mail. */
export const SMTP = 'SMTP';

function callOf(text: string, isWrite: boolean): Operation {
  return { protocol: 'call', text, signature: text, verb: isWrite ? 'update' : 'read', keys: [], isWrite, isStep: true };
}

const firstLineOf = (bytes: Buffer): string => bytes.toString('latin1', 0, bytes.indexOf('\n') + 1);

const httpProtocol = (peer: string, namesOperations: boolean): Reader => ({
  sent(bytes) {
    const line = requestLineOf(firstLineOf(bytes));
    if (line === undefined) return [];
    const operation = namesOperations ? operationBegunBy(bytes.toString('latin1', 0, NAMING_BYTES_MAX)) : undefined;
    return [callOf(callRoute(line.method, peer, line.path, operation?.name), !isReadMethod(line.method) && operation?.isRead !== true)];
  },
});

/** A mail has no effect before its last write, so that is its step. */
const smtpProtocol: Protocol = (peer) => {
  let before = '';
  return {
    sent(bytes) {
      const text = before + bytes.toString('latin1');
      before = text.slice(1 - END_OF_MAIL.length);
      return text.includes(END_OF_MAIL) ? [callOf(`${SMTP} ${peer}`, true)] : [];
    },
  };
};

/** A message begins with the first write, and with each one after the peer has sent something. */
const unknownProtocol: Protocol = (peer) => {
  let isWriting = false;
  return {
    sent() {
      if (isWriting) return [];
      isWriting = true;
      return [{ ...callOf(`data to ${peer}`, true), protocol: 'other', leavesNoState: true }];
    },
    received() {
      isWriting = false;
      return false;
    },
  };
};

function readerOf(start: string, peer: string, namesOperations: boolean): Reader {
  if (requestLineOf(start) !== undefined) return httpProtocol(peer, namesOperations);
  return SMTP_GREETING.test(start) ? smtpProtocol(peer) : unknownProtocol(peer);
}

/** @param namesOperations as in `Habits` */
export function callProtocol(peer: string, namesOperations = false): Reader {
  let reader: Reader | undefined;
  return {
    sent(bytes) {
      reader ??= readerOf(bytes.toString('latin1'), peer, namesOperations);
      return reader.sent(bytes);
    },
    received: (bytes) => reader?.received?.(bytes) === true,
  };
}

/** Any two calls to one host may conflict. */
export function accessOfCall(peer: string, { isWrite }: Operation): Access {
  const host = new Set([`host ${peer}`]);
  return { reads: host, writes: isWrite ? host : new Set() };
}
