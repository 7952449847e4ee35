/** `shard.json`: what `report` needs of a shard, beside its cases. */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { storedData } from '../../../reports/credentials.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { parseJson, readText } from '../../../src/text/text-file.js';
import { unwritten, writeResult } from '../../files/write-whole.js';
import type { Likeness } from '../findings.js';
import type { Saved, Searched } from '../report-of.js';
import { digestOfData, type Identity } from './identity.js';
import { restored } from '../../../src/core/secrets/references.js';
import { exact } from '../../../src/core/secrets/exact-text.js';
import { upgradedShard } from '../../stored/shard.js';
import { isForeign, refuseForeign } from '../../files/foreign-files.js';

const FORMAT = { format: 'kelpie-dst-races-shard', version: 1 } as const;
const ENVELOPE = z.object({ format: z.literal(FORMAT.format), version: z.literal(FORMAT.version), digest: z.string(), shard: z.unknown() });

/** A trial with a wrong outcome. */
export interface Sighting {
  /** When an undivided search considers it. Earlier numbers weigh more. */
  readonly turn: readonly number[];
  readonly round: number;
  /** A digest of its trial. */
  readonly trial: string;
  readonly requests: readonly string[];
  readonly cause: Likeness;
  /** If it was confirmed. The id holds only within its shard. */
  readonly confirmed?: Saved | undefined;
}

export interface StoredShard {
  /** From 1. */
  readonly index: number;
  readonly of: number;
  readonly identity: Identity;
  /** In the order of the description. Empty before the end of the study. */
  readonly requests: readonly string[];
  readonly accepted: Readonly<Record<string, string>>;
  readonly searched: Searched;
  readonly sightings: readonly Sighting[];
}

const pathIn = (directory: string): string => join(directory, 'shard.json');

export const hasShard = (directory: string): boolean => existsSync(pathIn(directory));

/** @param writesOne whether this search is a shard */
export async function removeShard(directory: string, writesOne: boolean): Promise<void> {
  if (writesOne) refuseForeign(pathIn(directory));
  if (!hasShard(directory) || isForeign(pathIn(directory))) return;
  await rm(pathIn(directory)).catch((error: unknown) => {
    throw unwritten(pathIn(directory), 'shard', error);
  });
}

export async function writeShard(directory: string, stored: StoredShard): Promise<void> {
  const shard = storedData(stored);
  const digest = digestOfData(JSON.stringify(shard));
  await writeResult(pathIn(directory), 'shard', `${JSON.stringify({ ...FORMAT, digest, shard })}\n`);
}

/** Throws UsageError if it is missing or damaged. */
export async function readShard(directory: string): Promise<StoredShard> {
  if (!hasShard(directory)) throw new UsageError(`'${directory}' has no shard.json; name only directories of 'races --shard'`);
  const content = await readText(pathIn(directory))
    .then(parseJson)
    .catch(() => undefined);
  const { data } = ENVELOPE.safeParse(content);
  if (data === undefined || data.digest !== digestOfData(JSON.stringify(data.shard)))
    throw new UsageError(`'${pathIn(directory)}' is damaged, or of a newer version of kelpie-dst; run that shard again`);
  const shard = restored(upgradedShard(data.shard) as StoredShard);
  exact(shard.searched.file);
  return shard;
}
