/** The result of a schema program on disk, as two entries: the list of its inputs, and the data, which only their content opens. */
import { createRequire } from 'node:module';
import { type FileTree, readCached, writeCached } from './data-cache.js';
import type { Input } from './inputs.js';
import type { PreparedProgram } from './program.js';

const LIST = 'inputs.json';

export interface ProgramData {
  readonly data: FileTree;
  readonly inputs: readonly Input[];
}

export interface CachedProgramData extends ProgramData {
  /** From `keyWith`. */
  readonly key: string;
}

export const treeOfJson = (name: string, json: string): FileTree => new Map([[name, Buffer.from(json)]]);
export const jsonInTree = (name: string, tree: FileTree): string => new TextDecoder().decode(tree.get(name));

/** Another release may simulate the program otherwise. */
const releaseOf = (): string => (createRequire(import.meta.url)('kelpie-dst/package.json') as { readonly version: string }).version;

/** @param server what tells the builds of the server apart */
export async function cachedProgramData(
  directory: string,
  server: string,
  program: PreparedProgram,
  run: () => Promise<ProgramData>,
): Promise<CachedProgramData> {
  const release = releaseOf();
  const entry = (key: string): readonly string[] => [release, server, program.project, key];
  const list = readCached(directory, entry(program.key));
  if (list !== undefined) {
    const inputs = JSON.parse(jsonInTree(LIST, list)) as readonly Input[];
    const key = program.keyWith(inputs);
    const data = readCached(directory, entry(key));
    if (data !== undefined) return { data, inputs, key };
  }
  const { data, inputs } = await run();
  const key = program.keyWith(inputs);
  writeCached(directory, entry(program.key), treeOfJson(LIST, JSON.stringify(inputs)));
  return { data: writeCached(directory, entry(key), data), inputs, key };
}
