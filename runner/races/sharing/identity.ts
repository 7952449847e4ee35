/** What must be equal on all machines of one search. */
import { canonical } from '../../../src/core/trace.js';
import { projectFolder } from '../../../src/node/loader/project-folder.js';
import { unique } from '../../../src/races/judge/paths.js';
import { digestOf, ownCode, projectDigests } from '../../campaigns/queue/code.js';
import type { ExplorerOptions } from '../search/explorer.js';
import type { Study } from '../study/study.js';

/** By the names that messages use. */
export type Identity = Readonly<Record<string, string>>;

export const SAME_SEARCH = 'use the same commit, flags and environment on all machines';

export const digestOfData = (data: unknown): string => digestOf([{ name: '', text: canonical(data) }]);

type Flags = Pick<ExplorerOptions, 'seed' | 'only' | 'triples' | 'isCold'>;

/** Call it after loading the description. */
export const identityOf = async (file: string, flags: Flags): Promise<Identity> => ({
  ...(await settingsOf(file, flags)),
  'the code': projectDigests(projectFolder(process.cwd())).sources ?? 'unknown',
});

/** All but the user's code. */
export async function settingsOf(file: string, flags: Flags): Promise<Identity> {
  const { release, digest } = await ownCode();
  return {
    'the description': file,
    '--seed': String(flags.seed),
    '--only': unique(flags.only).join(', ') || 'unset',
    '--triples': String(flags.triples),
    '--cold': String(flags.isCold),
    'kelpie-dst': `${release} (${digest})`,
  };
}

/** The same code may send other statements in another environment. */
export function behaviorOf({ profiles }: Pick<Study, 'profiles'>): string {
  return digestOfData(profiles.map(({ name, result }) => [name, result.status, result.messages.map(({ signature }) => signature)]));
}

/** The name of the first value that both know, and that differs. */
export function firstDifference(one: Identity, other: Identity): string | undefined {
  return Object.keys(one).find((name) => name in other && one[name] !== other[name]);
}
