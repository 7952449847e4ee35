/** Names the operations of steps. Names leave out whatever differs between two runs of the same code: ids, counters and exact times. */
import { NAMING_BYTES_MAX, operationBegunBy, withOperation } from '../../core/operations/request-operation.js';
import type { Micros } from '../../core/ports.js';
import type { StepOperation } from '../../core/steps.js';
import { roughly } from '../../core/trace.js';

/** The beginning of a message says what it is. */
const HEAD_BYTES = 64;
const OBJECT_LENGTH_MAX = 60;
const WITH_DIGITS = /[a-z]*\d[a-z\d]*(?:-[a-z\d]+)*|[a-f]{8}(?:-[a-f\d]+)+/gi;

/** Up to the resource, behind prefixes like `/api/v1`, and an action behind its id. Other segments are often names of things. */
const HTTP_REQUEST = /^([A-Z]{3,7} \/(?:(?:api|v\d[\w.]*)\/)*[^\s/?]*(?:\/[^\s/?]*\d[^\s/?]*\/[a-z_-]+(?=[ /?]))?)/;
const HTTP_RESPONSE = /^HTTP\/1\.[01] (\d{3})/;
/** A simple query, or a parse message with the name of its statement. Four bytes of length follow the type. */
const SQL = /^(?:Q\0.{3}|P\0.{3}[^\0]*\0)\s*([a-z]+(?: +[a-z_."]+){0,2})/is;
/** Three bytes of length, the first sequence number, and the command to run or to prepare a statement. */
const MYSQL_STATEMENT = /^.{2}\0\0[\x03\x16]\s*([a-z]+(?: +[a-z_.`]+){0,2})/is;
const MYSQL_EXECUTION = /^.{2}\0\0\x17.{2}\0\0\0\x01\0\0\0/s;
/** After length, two ids and the code of OP_MSG: flags, the start of the body, and its first field, which may name a collection. */
const MONGODB_COMMAND = /^.{12}\xdd\x07\0\0.{4}\0.{4}(?:\x02([a-z]+)\0.{4}([\w.-]*)|[\x01\x10\x12]([a-z]+)\0)/is;
const REDIS_COMMAND = /^\*\d+\r\n\$\d+\r\n([a-z]+)\r\n/i;

/** The first bytes of a message, one character for each. */
export const headOf = (bytes: Uint8Array, length = HEAD_BYTES): string =>
  Reflect.apply(String.fromCharCode, undefined, bytes.subarray(0, length)) as string;

/** What bytes on a connection say, if they begin a message of HTTP or of a database. Otherwise empty. */
export function topicOfBytes(bytes: Uint8Array): string {
  const head = headOf(bytes);
  const status = HTTP_RESPONSE.exec(head)?.[1];
  if (status !== undefined) return `response ${status}`;
  const ofMongodb = MONGODB_COMMAND.exec(head)?.slice(1).filter(Boolean).join(' ');
  if (ofMongodb !== undefined) return withoutIds(ofMongodb);
  if (MYSQL_EXECUTION.test(head)) return 'execute';
  const route = HTTP_REQUEST.exec(head)?.[1];
  if (route !== undefined) return withOperation(withoutIds(route), operationBegunBy(headOf(bytes, NAMING_BYTES_MAX))?.name);
  return withoutIds((SQL.exec(head) ?? MYSQL_STATEMENT.exec(head) ?? REDIS_COMMAND.exec(head))?.[1] ?? '');
}

/** Replaces each word that has a digit by `#`. */
export const withoutIds = (text: string): string => text.replace(WITH_DIGITS, '#').slice(0, OBJECT_LENGTH_MAX);

/** The largest of 1, 2, 5, 10, 20... microseconds that is not longer, so that timers with jitter have few names. */
function roundedDown(micros: Micros): Micros {
  let decade = 1;
  while (decade * 10 <= micros) decade *= 10;
  return decade * (micros >= 5 * decade ? 5 : micros >= 2 * decade ? 2 : 1);
}

export const timerName = (micros: Micros): string => {
  const isRound = /^\d0*$/.test(String(micros));
  return isRound ? roughly(micros) : `over ${roughly(roundedDown(micros))}`;
};

/** One half of a label. Peers that differ only by a number, such as replicas, have the same name. */
export function nameOf({ kind, verb, object, peer }: StepOperation): string {
  if (kind !== 'send' && kind !== 'receive') return `${verb} ${kind === 'timer' ? object : withoutIds(object)}`;
  return `${verb}${object === '' ? '' : ` ${object}`} ${kind === 'send' ? 'to' : 'from'} ${peer.replace(/\d+/g, '#')}`;
}
