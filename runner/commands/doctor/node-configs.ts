/** Finds the configurations of Kelpie nodes in a directory, and warns of those that do not start because their port would be open to other machines. */
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { openPortProblem } from '../../../src/real/node-port.js';
import { parseJson, readText } from '../../../src/text/text-file.js';

/** A larger file is a report or data. */
const CONFIG_BYTES_MAX = 1_000_000;

/** One warning for each such JSON file, with its name. Never rejects. */
export async function nodeConfigWarnings(directory: string): Promise<readonly string[]> {
  const names = await readdir(directory).catch((): string[] => []);
  const warnings: string[] = [];
  for (const name of names.filter((one) => one.endsWith('.json')).sort()) {
    // A file that cannot be read or parsed starts no node.
    const warning = await warningOf(join(directory, name)).catch(() => undefined);
    if (warning !== undefined) warnings.push(`${name}: ${warning}`);
  }
  return warnings;
}

async function warningOf(file: string): Promise<string | undefined> {
  const status = await stat(file);
  if (!status.isFile() || status.size > CONFIG_BYTES_MAX) return undefined;
  const config = (parseJson(await readText(file)) ?? {}) as Readonly<Record<string, unknown>>;
  const host = (config['listen'] as { readonly host?: unknown } | null | undefined)?.host;
  const isNode = typeof config['node'] === 'string' && typeof config['dataDirectory'] === 'string';
  return isNode && typeof host === 'string' ? openPortProblem(host, config) : undefined;
}
