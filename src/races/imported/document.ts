/** Reads a file in JSON or YAML, once for each thread, and gives access to its fields without trusting their types. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { UsageError } from '../../core/usage-error.js';
import { isObject, messageOf } from '../../core/values.js';
import { decodeText } from '../../real/text-file.js';
import { loading } from '../../sim/guard/gate.js';
import type { RaceRequest } from '../definition.js';

export interface Imported {
  readonly requests: readonly (readonly [name: string, request: RaceRequest])[];
  /** Each entry that cannot be used, with the reason. */
  readonly unusable: readonly string[];
}

export type Fields = Readonly<Record<string, unknown>>;

export const fieldsOf = (value: unknown): Fields => (isObject(value) && !Array.isArray(value) ? (value as Fields) : {});
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const stringOf = (value: unknown): string => (typeof value === 'string' ? value : '');

const require = createRequire(import.meta.url);
const documents = new Map<string, unknown>();

/** Throws UsageError. */
export function readDocument(path: string): unknown {
  if (documents.has(path)) return documents.get(path);
  try {
    const document = loading((): unknown => {
      const text = decodeText(readFileSync(path));
      if (/^\s*\{/.test(text)) return JSON.parse(text);
      return (require('yaml') as typeof import('yaml')).parse(text, { merge: true, uniqueKeys: false, logLevel: 'error' });
    });
    documents.set(path, document);
    return document;
  } catch (error) {
    throw new UsageError(`'${path}' cannot be read as JSON or YAML: ${messageOf(error)}; correct the path, or export the file again`);
  }
}
