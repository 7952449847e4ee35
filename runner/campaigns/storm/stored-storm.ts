/** Reads the folders of storms for one report: a finished storm, one that was killed, or the shards of a storm from several machines. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import type { StormReport } from '../../../reports/storm-report.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { CHECKED_RUN_SCHEMA, CROSS_CHECK_SCHEMA, joinedCrossChecks } from '../cross-check/stored.js';
import { type Plan, settingThatDiffers, wholePosition } from './plan.js';
import type { EffectCheck } from './fault-effects.js';
import { parseJson, Store } from './store.js';
import { Tally } from './tally.js';
import type { Stopped } from './storm-options.js';
import { type Objection, upgradedReport } from '../../stored/storm.js';

export interface StoredStorm {
  /** The plan of the whole storm when there are several shards. */
  readonly plan: Plan;
  /** Of each directory. */
  readonly origins: readonly StormReport['origin'][];
  readonly missingShards: readonly number[];
  readonly tally: Tally;
  readonly stopped: Stopped | undefined;
  /** Wall time and runs of all sessions that wrote a report. */
  readonly wallMs: number;
  readonly runs: number;
  /** Absent when the storm was not shared, and for several folders. */
  readonly machines?: StormReport['machines'];
  /** Absent when no storm tried. */
  readonly faultEffects?: readonly EffectCheck[];
  readonly tlc: StormReport['tlc'];
  readonly objections: readonly Objection[];
}

/** What is not in the stored results. */
const REPORT = z.object({
  stopped: z.enum(['budget', 'fail-fast', 'interrupted', 'queue-lost']).nullable(),
  seeds: z.int().min(0),
  wallMs: z.number().min(0),
  seedsPerSecond: z.number().min(0),
  withoutEffect: z.array(z.string()).nullable(),
  machines: z.array(z.object({ name: z.string(), runs: z.int().min(0) })).optional(),
  tlc: CROSS_CHECK_SCHEMA.optional(),
  objections: z.array(CHECKED_RUN_SCHEMA.extend({ module: z.string(), reason: z.string() })),
  faults: z.array(z.object({ id: z.string(), seedsFired: z.int().min(0) })),
});

type Report = z.infer<typeof REPORT>;

/** Throws UsageError when a folder has no storm or is damaged, and when the storms are not shards of one storm. */
export async function readStorms(folders: readonly string[]): Promise<StoredStorm> {
  const headers = await Promise.all(folders.map((folder) => Store.headerIn(folder)));
  const plans = headers.map((header) => header.plan);
  const plan = wholePlan(folders, plans);
  for (const digest of ['code', 'sources'] as const) {
    const [first, other] = new Map(
      headers.flatMap((header, at) => (header[digest] === undefined ? [] : [[header[digest], folders[at]]])),
    ).values();
    if (other !== undefined)
      throw new UsageError(`the shards in '${first}' and '${other}' ran different source or lock files; run all shards on the same commit`);
  }
  const tally = new Tally(plan.scenarios);
  const done = new Set<number>();
  const runsIn: number[] = [];
  for (const [at, folder] of folders.entries()) {
    const own = plans[at] as Plan; // one for each folder
    const numbered = (position: number): number => (plan.shard.of === own.shard.of ? position : wholePosition(own, position));
    const before = done.size;
    await Store.read(folder, ({ results, visits, examination }) => {
      if (examination !== undefined) {
        const failures = examination.failures.map((one) => ({ ...one, position: numbered(one.position) }));
        tally.failures.addExamination({ ...examination, failures });
      }
      tally.visit(visits.map((one) => ({ ...one, alone: one.alone.map(({ run, states }) => ({ run: numbered(run), states })) })));
      for (const result of results) {
        const position = numbered(result.position);
        if (done.has(position)) continue;
        done.add(position);
        tally.add({ ...result, position });
      }
    });
    runsIn.push(done.size - before);
  }
  const reports = await Promise.all(folders.map(reportIn));
  const known = reports.filter((report) => report !== undefined);
  const faultEffects = faultEffectsOf(known);
  const machines = reports.length === 1 ? known[0]?.machines : undefined;
  return {
    plan,
    origins: headers.map(({ origin }) => origin),
    missingShards: missingShardsOf(plans),
    tally,
    tlc: joinedCrossChecks(known.flatMap(({ tlc }) => tlc ?? [])),
    objections: known.flatMap(({ objections }) => objections),
    stopped: ENDS.find((end) => reports.some((report, at) => stoppedOf(report, runsIn[at] ?? 0) === end)),
    wallMs: known.reduce((sum, { wallMs }) => sum + wallMs, 0),
    runs: known.reduce((sum, { wallMs, seedsPerSecond }) => sum + (seedsPerSecond * wallMs) / 1_000, 0),
    ...(machines === undefined ? {} : { machines }),
    ...(faultEffects === undefined ? {} : { faultEffects }),
  };
}

/** The unplanned ones come first, so that a shard that used up its budget does not hide one that was killed. */
const ENDS = ['interrupted', 'queue-lost', 'fail-fast', 'budget'] as const satisfies readonly Stopped[];

/** A storm that was killed wrote no report. If it had been resumed, the report of the session before has fewer runs than are stored. */
const stoppedOf = (report: Report | undefined, runs: number): Stopped | null =>
  report === undefined || report.seeds < runs ? 'interrupted' : report.stopped;

function missingShardsOf(plans: readonly Plan[]): readonly number[] {
  const given = new Set(plans.map(({ shard }) => shard.index));
  const length = plans[0]?.shard.of ?? 0;
  return Array.from({ length }, (_, at) => at + 1).filter((index) => !given.has(index));
}

function wholePlan(folders: readonly string[], plans: readonly Plan[]): Plan {
  const [first, ...others] = plans;
  if (first === undefined) throw new UsageError("no directory is given; name the directories that 'kelpie-dst storm --out DIR' wrote");
  if (others.length === 0) return first;
  const seen = new Map<number, string>();
  for (const [at, plan] of plans.entries()) {
    const folder = folders[at] ?? '';
    const isOf = plan.shard.of === first.shard.of && settingThatDiffers({ ...plan, shard: first.shard }, first) === undefined;
    const sameShard = seen.get(plan.shard.index);
    if (!isOf) throw new UsageError(`'${folders[0]}' and '${folder}' have different storms; name only shards of the same storm`);
    if (sameShard !== undefined)
      throw new UsageError(`'${sameShard}' and '${folder}' both have shard ${plan.shard.index} of ${plan.shard.of}; name each shard once`);
    seen.set(plan.shard.index, folder);
  }
  return { ...first, shard: { index: 1, of: 1 } };
}

/** Undefined when the storm wrote no report. */
async function reportIn(folder: string): Promise<Report | undefined> {
  const path = join(folder, 'report.json');
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch {
    return undefined;
  }
  const parsed = REPORT.safeParse(upgradedReport(parseJson(text)));
  if (!parsed.success) throw new UsageError(`'${path}' is not the report of a storm; delete it, and this command works without it`);
  return parsed.data;
}

/** A fault has an effect when it had one in any shard. */
function faultEffectsOf(reports: readonly Report[]): readonly EffectCheck[] | undefined {
  const tried = reports.flatMap(({ withoutEffect, faults }) =>
    withoutEffect === null
      ? []
      : faults.filter(({ seedsFired }) => seedsFired > 0).map(({ id }) => ({ id, hadEffect: !withoutEffect.includes(id) })),
  );
  if (reports.length === 0 || reports.some(({ withoutEffect }) => withoutEffect === null)) return undefined;
  const ids = [...new Set(tried.map(({ id }) => id))].sort();
  return ids.map((id) => {
    const own = tried.filter((one) => one.id === id);
    return { id, tried: own.length, hadEffect: own.some(({ hadEffect }) => hadEffect) };
  });
}
