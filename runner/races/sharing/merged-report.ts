/** The report of a search from the directories of its shards. */
import { existsSync } from 'node:fs';
import { join, resolve, win32 } from 'node:path';
import type { RacesReport } from '../report/races-report.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { messageOf } from '../../../src/core/values.js';
import { parseJson, readText } from '../../../src/text/text-file.js';
import { moduleFor, replayCommandOf } from '../../cases/case-module.js';
import { writeResult } from '../../files/write-whole.js';
import { acceptedPathOf, readAccepted } from '../../files/accepted.js';
import { writeRacesPages } from '../../pages/races-files.js';
import { type Accepted, reportOf, type Saved } from '../report-of.js';
import { casePathOf, makeDirectory, writeReport } from '../reporting.js';
import { firstDifference, SAME_SEARCH } from './identity.js';
import { mergedFindings, mergedSearch, type Shards } from './merge.js';
import { readShard, type StoredShard } from './shard-file.js';
import { mayStandFor } from '../../../src/core/secrets/references.js';
import type { LaterErrors } from '../../files/later-errors.js';
import { exact } from '../../../src/core/secrets/exact-text.js';

interface Located extends StoredShard {
  readonly directory: string;
}

function movedTo(path: string, { finding, ...rest }: Saved, file: string): Saved {
  return { ...rest, finding: { ...finding, saved: exact(path), reproduce: replayCommandOf(path, file) } };
}

/** The directory may have had another name on its machine, which may have run Windows. */
async function shardIn(directory: string): Promise<Located> {
  const shard = await readShard(directory);
  const here = (saved: Saved): Saved => {
    const path = saved.finding.saved;
    // The disk of the shard was full.
    if (path === undefined) return saved;
    return movedTo(join(directory, win32.basename(path)), saved, shard.searched.file);
  };
  const sightings = shard.sightings.map((one) => ({ ...one, confirmed: one.confirmed && here(one.confirmed) }));
  return { ...shard, sightings, directory };
}

function checkTogether(one: Located, other: Located): void {
  const both = `'${one.directory}' and '${other.directory}'`;
  const name = firstDifference(one.identity, other.identity);
  if (name !== undefined) {
    const difference = `${name} is ${one.identity[name]} in one and ${other.identity[name]} in the other`;
    throw new UsageError(`${both} are shards of different searches: ${difference}; ${SAME_SEARCH}`);
  }
  if (one.index === other.index) throw new UsageError(`${both} are both shard ${one.index}/${one.of}; name each shard once`);
}

async function shardsIn(directories: readonly string[]): Promise<Shards> {
  const shards: Located[] = [];
  for (const directory of directories) {
    const shard = await shardIn(directory);
    for (const earlier of shards) checkTogether(earlier, shard);
    shards.push(shard);
  }
  return shards.sort((a, b) => a.index - b.index) as [Located, ...Located[]];
}

async function copyCase(from: string, to: string, file: string): Promise<void> {
  const content = await readText(from)
    .then(parseJson)
    .catch((error: unknown) => {
      throw new UsageError(`the case '${from}' cannot be read: ${messageOf(error)}; copy the whole directory of its shard`);
    });
  const module = existsSync(file) ? moduleFor(to, { moduleOf: () => file }, '') : {};
  const copy = { ...(content as object), ...module, reproduce: replayCommandOf(to, file) };
  await writeResult(to, 'case', `${JSON.stringify(copy, undefined, 2)}\n`);
}

async function copiedTo(out: string, findings: readonly Saved[], file: string, writes: LaterErrors): Promise<readonly Saved[]> {
  await writes.attemptFirst(makeDirectory(out));
  const copies = new Map<string, Saved>();
  for (const saved of findings) {
    const path = casePathOf(saved.finding.id, { file, out }, [...copies.keys()]);
    const from = saved.finding.saved;
    const isCopied = from !== undefined && (await writes.attempt(copyCase(from, path, file)));
    copies.set(path, isCopied ? movedTo(path, saved, file) : saved);
  }
  return [...copies.values()];
}

/** The file may spell out a credential that this machine lacks. The findings then have a reference, as the shard's copy of that entry does. */
async function acceptedFor([{ searched, accepted }]: Shards): Promise<Accepted> {
  if (!existsSync(searched.file)) return new Map(Object.entries(accepted));
  const current = [...(await readAccepted(acceptedPathOf(searched.file)))];
  const storedIdOf = (id: string): string => (id in accepted ? id : (Object.keys(accepted).find((one) => mayStandFor(one, id)) ?? id));
  return new Map(current.map(([id, reason]) => [storedIdOf(id), reason]));
}

/** Throws UsageError unless all directories are shards of one search. @param out gets the cases, their pages, report.json and junit.xml */
export async function mergedReport(directories: readonly string[], out: string | undefined, writes: LaterErrors): Promise<RacesReport> {
  if (out !== undefined && directories.some((directory) => resolve(directory) === resolve(out)))
    throw new UsageError(`--out '${out}' is the directory of a shard, whose cases would be overwritten; name another one`);
  const shards = await shardsIn(directories);
  const searched = mergedSearch(shards);
  const { file } = searched;
  const accepted = await acceptedFor(shards);

  const findings = mergedFindings(shards);
  if (out === undefined) return reportOf(searched, findings, accepted);
  const report = reportOf(searched, await copiedTo(out, findings, file, writes), accepted);
  await writes.attempt(writeReport(out, report));
  await writes.attempt(writeRacesPages(out, report).then(() => undefined));
  return report;
}
