/** Findings of `races` and groups of a storm that the user has accepted: a JSON file beside the module, with a reason for each id. */
import { existsSync } from 'node:fs';
import { UsageError } from '../../src/core/usage-error.js';
import { isObject, messageOf } from '../../src/core/values.js';
import { parseJson, readText } from '../../src/text/text-file.js';
import { writeResult } from './write-whole.js';
import { exact } from '../../src/core/secrets/exact-text.js';

export const acceptedPathOf = (file: string): string => exact(`${file.replace(/\.[cm]?[jt]s$/, '')}.accepted.json`);

/** Throws UsageError for a file with another form, and for an entry without a reason. */
export async function readAccepted(path: string, exampleId = 'lost-update/withdraw'): Promise<ReadonlyMap<string, string>> {
  if (!existsSync(path)) return new Map();
  const form = `write it as { "${exampleId}": "why this is acceptable" }`;
  const content = await readText(path)
    .then(parseJson)
    .catch((error: unknown) => {
      throw new UsageError(`'${path}' is not JSON (${messageOf(error)}); ${form}`);
    });
  if (!isObject(content) || Array.isArray(content)) throw new UsageError(`'${path}' is no object; ${form}`);
  const entries = Object.entries(content) as [string, unknown][];
  const [bare] = entries.find(([, reason]) => typeof reason !== 'string' || reason.trim() === '') ?? [];
  if (bare !== undefined) throw new UsageError(`'${path}' accepts '${bare}' without a reason; ${form}`);
  return new Map(entries as [string, string][]);
}

/** Throws UsageError. */
export function writeAccepted(path: string, accepted: ReadonlyMap<string, string>): Promise<void> {
  return writeResult(path, 'accepted findings', `${JSON.stringify(Object.fromEntries(accepted), undefined, 2)}\n`);
}
