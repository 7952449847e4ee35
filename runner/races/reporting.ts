/** Saves the cases of a search, and makes its report at any moment. */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { masked, maskedData } from '../../reports/credentials.js';
import { racesJson } from './report/races-json.js';
import type { RaceFinding, RacesReport } from './report/races-report.js';
import { racesJunit, titleOf } from './report/races-text.js';
import { counted } from '../../reports/text.js';
import { UsageError } from '../../src/core/usage-error.js';
import { recordedPartsOf, writeCaseFile } from '../cases/case-file.js';
import { moduleFor, replayCommandOf } from '../cases/case-module.js';
import type { Project } from '../cases/project.js';
import { unwritten, writeResult } from '../files/write-whole.js';
import { expectedOf, verdictOf } from '../runs/case-verdict.js';
import { acceptedPathOf, readAccepted, writeAccepted } from '../files/accepted.js';
import type { Found } from './findings.js';
import { type Accepted, findingsOf, reportOf, type Saved, type Searched, withAllAccepted } from './report-of.js';
import type { Runs } from './running/runs.js';
import type { Explorer, SearchProgress } from './search/explorer.js';
import { LaterErrors } from '../files/later-errors.js';
import { exact } from '../../src/core/secrets/exact-text.js';
import { isForeign, refuseForeign } from '../files/foreign-files.js';

const ID_LENGTH_MAX = 120;
const REASON_FOR_ALL = 'accepted with --accept-all, and not yet reviewed';

export interface ReportingOptions extends Pick<Searched, 'file' | 'seed' | 'isPartial' | 'failOn'> {
  readonly project: Project;
  readonly out: string;
  readonly begunMs: number;
}

type CaseFields = Pick<RaceFinding, 'saved' | 'reproduce'>;

/** Resolves to no fields if the case cannot be written. */
async function saveCase({ finding, recorded }: Found, path: string, project: Project, writes: LaterErrors): Promise<CaseFields> {
  const { run, recording } = recorded;
  const reproduce = replayCommandOf(path, project.moduleOf(run.scenario));
  const writing = writeCaseFile(path, {
    case: run.case,
    expected: expectedOf(verdictOf(run)),
    reproduce,
    ...moduleFor(path, project, run.scenario),
    ...recordedPartsOf(run, recording?.log ?? []),
    finding: { level: finding.level, title: titleOf(finding), how: finding.how, remedy: finding.remedy },
  });
  const isSaved = await writes.attempt(writing);
  if (run.verdict !== 'pass') return isSaved ? { saved: path, reproduce } : {};
  throw new UsageError(
    `the finding ${finding.id} does not repeat, so the service takes something from outside the simulation, or keeps state between runs; 'kelpie-dst run --check-determinism' on a simulation of it shows where`,
  );
}

function restOf({ phase, done, total }: SearchProgress): string {
  if (phase !== 'racing') return 'the study and its trials';
  return done < total ? `about ${counted(total - done, 'trial')}` : 'the confirmation of the last suspicions';
}

/** @param taken the paths of other cases */
export function casePathOf(id: string, { file, out }: Pick<ReportingOptions, 'file' | 'out'>, taken: readonly string[]): string {
  const stem = file.replace(/^.*[\\/]|(?:\.races)?\.\w+$/g, '');
  const name = masked(id).replace(/[^\w.-]+/g, '-');
  const path = join(out, `${stem}-${name.slice(0, ID_LENGTH_MAX)}.json`);
  const isTaken = (one: string): boolean => isForeign(one) || taken.some((other) => other.toLowerCase() === one.toLowerCase());
  const free = (one: string): string => (isTaken(one) ? free(one.replace(/\.json$/, `-${taken.length}.json`)) : one);
  return exact(free(path));
}

/** Throws UsageError. */
export async function makeDirectory(out: string): Promise<void> {
  await mkdir(out, { recursive: true }).catch((error: unknown) => {
    throw unwritten(out, 'directory', error);
  });
}

const reportPaths = (out: string): readonly [json: string, junit: string] => [join(out, 'report.json'), join(out, 'junit.xml')];

export async function writeReport(out: string, report: RacesReport): Promise<void> {
  const [json, junit] = reportPaths(out);
  const index = join(out, 'index.html');
  refuseForeign(json, junit);
  try {
    await writeResult(json, 'report', racesJson(report));
    await writeResult(junit, 'report', racesJunit(maskedData(report)));
  } catch (error) {
    // An earlier pass must not stand for this search.
    await Promise.allSettled([rm(json), rm(junit)]);
    throw error;
  } finally {
    // Nor must the index of an earlier search.
    if (!isForeign(index)) await rm(index, { force: true });
  }
}

export class Reporting {
  accepted: Accepted;
  readonly out: string;
  readonly writes = new LaterErrors();
  readonly #options: ReportingOptions;
  readonly #cases = new Map<Found, CaseFields>();

  private constructor(options: ReportingOptions, accepted: Accepted) {
    this.accepted = accepted;
    this.out = options.out;
    this.#options = options;
  }

  /** Throws UsageError for a wrong file of accepted findings, or a directory that cannot be made or has another report. */
  static async open(options: ReportingOptions): Promise<Reporting> {
    refuseForeign(...reportPaths(options.out));
    const accepted = await readAccepted(acceptedPathOf(options.file));
    const reporting = new Reporting(options, accepted);
    await reporting.writes.attemptFirst(makeDirectory(options.out));
    return reporting;
  }

  /** Resolves to undefined if an earlier finding stands for it. */
  async save(found: Found): Promise<RaceFinding | undefined> {
    await this.#saveAs(found.finding.id, found);
    const all = [...this.#cases.keys()].map((one) => this.savedOf(one));
    return findingsOf(all, this.accepted).find(({ id }) => id === found.finding.id);
  }

  /** For a finding that only the merged report of shards may show. */
  saveSpare(found: Found): Promise<void> {
    return this.#saveAs(`spare/${found.finding.id}`, found);
  }

  savedOf(found: Found): Saved {
    const { finding, reservedId, code } = found;
    return { finding: { ...finding, ...this.#cases.get(found) }, reservedId, code };
  }

  /** Adds the open ones to the file of accepted findings. Throws UsageError. */
  async acceptAll(findings: readonly Found[]): Promise<void> {
    const path = acceptedPathOf(this.#options.file);
    // The file may have been edited during the search.
    const before = await readAccepted(path);
    const all = withAllAccepted(findings, before, REASON_FOR_ALL);
    if (all.size > before.size) await writeAccepted(path, all);
    this.accepted = all;
  }

  /** @param stoppedBecause undefined if the search has ended */
  searched(explorer: Explorer, { ignored }: Runs, stoppedBecause: string | undefined): Searched {
    const { file, seed, isPartial, failOn, begunMs } = this.#options;
    return {
      file,
      seed,
      isPartial,
      ...(failOn !== undefined && { failOn }),
      explored: explorer.report(),
      unfinished: stoppedBecause === undefined ? [] : [`${restOf(explorer.progress)}, because ${stoppedBecause}`],
      unmatched: ignored.notes().map((note, at) => ({ note, pattern: ignored.unmatched[at] ?? '' })),
      wallMs: Math.round(performance.now() - begunMs),
    };
  }

  report(searched: Searched, findings: readonly Found[]): RacesReport {
    const saved = findings.map((found) => this.savedOf(found));
    return reportOf(searched, saved, this.accepted);
  }

  async #saveAs(id: string, found: Found): Promise<void> {
    const taken = [...this.#cases.values()].flatMap(({ saved }) => saved ?? []);
    this.#cases.set(found, await saveCase(found, casePathOf(id, this.#options, taken), this.#options.project, this.writes));
  }
}
