/** https://spec.graphql.org/October2021/#sec-Language.Operations. An operation without a name gets that of its first field. */
import { isObject } from '../values.js';
import type { RequestOperation } from './request.js';

const STRING_OR_COMMENT = /"""[\s\S]*?"""|"(?:[^"\\]|\\.)*"|#.*/g;
const HEAD = /^\s*(?:(query|mutation|subscription)\b\s*(\w*)[^{]*)?$/;
const FRAGMENT = /^\s*fragment\b/;
/** After an alias, if it has one. */
const FIELD = /^\{\s*(?:\w+\s*:\s*|\.\.\.\s*)?([a-z_]\w*)/i;

interface Definition {
  /** Up to its selections. */
  readonly head: string;
  /** The document from its selections on. */
  readonly rest: string;
}

function definitionsIn(document: string): readonly Definition[] {
  const code = document.replace(STRING_OR_COMMENT, '');
  const definitions: Definition[] = [];
  let depth = 0;
  let headAt = 0;
  for (const { 0: bracket, index } of code.matchAll(/[{}()]/g)) {
    // The default of a variable may have braces.
    if (depth === 0 && bracket === '{') definitions.push({ head: code.slice(headAt, index).replace(/\(.*/s, ''), rest: code.slice(index) });
    depth += bracket === '{' || bracket === '(' ? 1 : -1;
    if (depth === 0 && bracket === '}') headAt = index + 1;
  }
  return definitions.filter(({ head }) => !FRAGMENT.test(head));
}

function operationIn({ head, rest }: Definition): readonly RequestOperation[] {
  const [isOperation, type = 'query', name] = HEAD.exec(head) ?? [];
  const field = FIELD.exec(rest)?.[1];
  return isOperation === undefined || field === undefined ? [] : [{ name: name || field, isRead: type === 'query' }];
}

/** @param content the JSON of a request */
export function graphQlOperationOf(content: unknown): RequestOperation | undefined {
  if (!isObject(content)) return undefined;
  const { query, operationName } = content as { readonly query?: unknown; readonly operationName?: unknown };
  const given = typeof operationName === 'string' && operationName !== '' ? operationName : undefined;
  // A persisted operation has only its name.
  if (typeof query !== 'string') return given === undefined ? undefined : { name: given, isRead: false };
  const operations = definitionsIn(query).flatMap(operationIn);
  return operations.find(({ name }) => name === given) ?? operations.find(({ isRead }) => !isRead) ?? operations[0];
}
