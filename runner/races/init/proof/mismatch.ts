/** Compares what a request does in the simulator with what it did in the tests. */
import type { Caveat } from '../../../../src/core/run.js';
import { failsByProtocol, isSuccess } from '../../../../src/races/judge/statuses.js';
import type { Result } from '../../../../src/races/observation.js';
import type { Expected } from './contract.js';

const BODY_LENGTH_MAX = 200;

type Response = Pick<Result, 'status' | 'body' | 'messages'>;

export const isUnreached = ({ id }: Caveat): boolean => /^(?:closed-port|unknown-host)\//.test(id);

/** Undefined if it responds as in the tests. */
export function differenceOf(expected: Expected, result: Response): string | undefined {
  const { status, body, messages } = result;
  const text = (typeof body === 'string' ? body : JSON.stringify(body)).replace(/\s+/g, ' ').slice(0, BODY_LENGTH_MAX);
  const shown = text === '' ? '' : `: ${text}`;
  if (status === 0) return `it gets no response${shown}`;
  if (expected.status === undefined ? !isSuccess(result) : status !== expected.status)
    return `it gets ${status} instead of ${expected.status ?? 'a success'}${shown}`;
  if (expected.isClean && failsByProtocol(body)) return `its response has an error${shown}`;
  const writes = messages.some(({ isWrite, changesNothing }) => isWrite && changesNothing !== true);
  return expected.writes && !writes ? `it gets ${status}, but writes nothing${shown}` : undefined;
}

export const isUnserved = ({ status, messages }: Response): boolean => status === 404 && messages.length === 0;

function remedyByStatus(result: Response): string {
  const { status } = result;
  if (status === 401 || status === 403)
    return "Give 'env' the secret that signs its token. If the tests mock the login, or keep sessions in memory or Redis, log in from 'setUp'.";
  if (isUnserved(result))
    return "The entry module does not serve this path. If it adds a prefix, name that, as in url: 'http://app:3000/api'.";
  if (status >= 400 && status < 500)
    return "The entry module may check more than the app of the tests. Correct the request in 'requests', or its rows in 'data'.";
  return "Add what the tests mock or prepare: a variable in 'env', a fake in 'hosts', or a replacement in 'modules'.";
}

/** @param caveats of a run in which only this request was sent */
export const remedyOf = (result: Response, caveats: readonly Caveat[]): string =>
  [...caveats.map(({ text }) => text), ...(caveats.some(isUnreached) ? [] : [remedyByStatus(result)])].join(' ');
