/** https://www.jsonrpc.org/specification. It does not say which methods only read. */
import { isObject } from '../values.js';
import type { RequestOperation } from './request.js';

export function jsonRpcOperationOf(content: unknown): RequestOperation | undefined {
  if (!isObject(content) || !('jsonrpc' in content && 'method' in content)) return undefined;
  const { method } = content;
  return typeof method === 'string' && method !== '' ? { name: method, isRead: false } : undefined;
}
