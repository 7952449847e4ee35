/** Reads a file in JSON or YAML, once for each thread, and gives access to its fields without trusting their types. */
import { readFileSync } from 'node:fs';
import { UsageError } from '../../core/usage-error.js';
import { isObject, messageOf } from '../../core/values.js';
import { decodeText } from '../../text/text-file.js';
import { loading } from '../../sim/guard/gate.js';
import type { RaceRequest } from '../definition.js';
import { mayHaveLongNumber, parseExactly } from './exact-numbers.js';
import type { Needs } from './handed-values.js';
import { parseYaml } from './yaml-values.js';
import { noteInput } from '../../node/real-inputs.js';

export interface Imported {
  readonly requests: readonly (readonly [name: string, request: RaceRequest])[];
  /** Each entry that cannot be used, with the reason. */
  readonly unusable: readonly string[];
  /** Requests are identified by their places in `requests`. */
  readonly needs?: ReadonlyMap<number, Needs<number>>;
}

export type Fields = Readonly<Record<string, unknown>>;

export const fieldsOf = (value: unknown): Fields => (isObject(value) && !Array.isArray(value) ? (value as Fields) : {});
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const stringOf = (value: unknown): string => (typeof value === 'string' ? value : '');

/** Why a part of a document gives no request. */
export class Unusable extends Error {}

/** Whether Node accepts the header. */
export const isSendable = ([name, value]: readonly [string, string]): boolean =>
  /^[\w!#$%&'*+.^`|~-]+$/.test(name) && /^[\t -~\x80-\xff]*$/.test(value);

function parsed(text: string): unknown {
  if (!/^\s*\{/.test(text)) return parseYaml(text);
  const document = fieldsOf(JSON.parse(text));
  // A HAR file has its bodies as strings, and can be very large.
  const isHar = Array.isArray(fieldsOf(document['log'])['entries']);
  return !isHar && mayHaveLongNumber(text) ? parseExactly(text) : document;
}

const documents = new Map<string, unknown>();

/** Throws UsageError. */
export function readDocument(path: string): unknown {
  if (documents.has(path)) return documents.get(path);
  try {
    noteInput(path);
    const document = loading(() => parsed(decodeText(readFileSync(path))));
    documents.set(path, document);
    return document;
  } catch (error) {
    throw new UsageError(`'${path}' cannot be read as JSON or YAML: ${messageOf(error)}; correct the path, or export the file again`);
  }
}
