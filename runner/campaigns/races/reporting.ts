/** Saves the cases of a search, and makes its report at any moment. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { masked, maskedData } from '../../../reports/credentials.js';
import { jsonDocument } from '../../../reports/json-document.js';
import type { RaceFinding, RacesReport } from '../../../reports/races-report.js';
import { racesJunit } from '../../../reports/races-text.js';
import { counted } from '../../../reports/text.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { writeCaseFile } from '../../cases/case-file.js';
import { moduleFor, replayCommandOf } from '../../cases/case-module.js';
import type { Project } from '../../cases/project.js';
import { unwritten, writeResult } from '../../files/write-whole.js';
import { expectedOf, verdictOf } from '../../runs/case-verdict.js';
import { acceptedPathOf, readAccepted } from './accepted.js';
import type { Found } from './findings.js';
import type { Runs } from './running/runs.js';
import type { Explorer, SearchProgress } from './search/explorer.js';

const ID_LENGTH_MAX = 120;

export interface ReportingOptions {
  /** With the description. */
  readonly file: string;
  readonly seed: number;
  readonly project: Project;
  readonly out: string;
  /** Whether the search leaves requests out on purpose. */
  readonly isPartial: boolean;
  readonly begunMs: number;
}

async function saveCase({ finding, recorded }: Found, path: string, project: Project): Promise<Pick<RaceFinding, 'saved' | 'reproduce'>> {
  const { run, recording } = recorded;
  const reproduce = replayCommandOf(path, project.moduleOf(run.scenario));
  const files = run.files === undefined ? {} : { files: run.files };
  await writeCaseFile(path, {
    case: run.case,
    expected: expectedOf(verdictOf(run)),
    reproduce,
    ...moduleFor(path, project, run.scenario),
    log: recording?.log ?? [],
    ...files,
  });
  if (run.verdict !== 'pass') return { saved: path, reproduce };
  throw new UsageError(
    `the finding ${finding.id} does not repeat, so the service takes something from outside the simulation, or keeps state between runs; 'kelpie-dst run --check-determinism' on a simulation of it shows where`,
  );
}

/** Those under which it may be accepted. */
const idsOf = ({ finding, formerId }: Found): readonly string[] => [finding.id, formerId ?? []].flat().flatMap((id) => [id, masked(id)]);

function restOf({ phase, done, total }: SearchProgress): string {
  if (phase !== 'racing') return 'the study and its trials';
  return done < total ? `about ${counted(total - done, 'trial')}` : 'the confirmation of the last suspicions';
}

export class Reporting {
  readonly #options: ReportingOptions;
  readonly #accepted: ReadonlyMap<string, string>;
  readonly #saved = new Map<Found, Partial<RaceFinding>>();

  private constructor(options: ReportingOptions, accepted: ReadonlyMap<string, string>) {
    this.#options = options;
    this.#accepted = accepted;
  }

  /** Throws UsageError for a wrong file of accepted findings, or a directory that cannot be made. */
  static async open(options: ReportingOptions): Promise<Reporting> {
    const accepted = await readAccepted(acceptedPathOf(options.file));
    await mkdir(options.out, { recursive: true }).catch((error: unknown) => {
      throw unwritten(options.out, 'directory', error);
    });
    return new Reporting(options, accepted);
  }

  async save(found: Found): Promise<RaceFinding> {
    const saved = await saveCase(found, this.#pathOf(found), this.#options.project);
    const [accepted] = idsOf(found).flatMap((id) => this.#accepted.get(id) ?? []);
    this.#saved.set(found, { ...saved, ...(accepted !== undefined && { accepted }) });
    return this.#findingOf(found);
  }

  /** @param stoppedBecause undefined if the search has ended */
  report(explorer: Explorer, runs: Runs, stoppedBecause: string | undefined): RacesReport {
    const { file, seed, isPartial, begunMs } = this.#options;
    const { notes, notTried, ...explored } = explorer.report();
    const findings = explorer.ordered().map((found) => this.#findingOf(found));
    const hasErrors = findings.some(({ level, accepted }) => level === 'error' && accepted === undefined);

    const unfinished = stoppedBecause && `${restOf(explorer.progress)}, because ${stoppedBecause}`;
    const missing =
      unfinished ?? (explored.tried.pairs === 0 ? 'anything at all, because no request writes; add one that does' : undefined);
    const withoutErrors = missing === undefined ? 'pass' : 'unknown';
    // A part of the search says nothing about the rest.
    const unmatched = unfinished === undefined && !isPartial ? [...runs.ignored.notes(), ...this.#notFound()] : [];
    return {
      file,
      seed,
      verdict: hasErrors ? 'violation' : withoutErrors,
      findings,
      ...explored,
      notTried: missing === undefined ? notTried : [...notTried, missing],
      notes: [...notes, ...unmatched],
      unmatched,
      acceptedFile: acceptedPathOf(file),
      wallMs: Math.round(performance.now() - begunMs),
    };
  }

  async write(report: RacesReport): Promise<void> {
    const { out } = this.#options;
    await writeResult(join(out, 'report.json'), 'report', jsonDocument(report));
    await writeResult(join(out, 'junit.xml'), 'report', racesJunit(maskedData(report)));
  }

  #findingOf(found: Found): RaceFinding {
    return { ...found.finding, ...this.#saved.get(found) };
  }

  #pathOf({ finding }: Found): string {
    const { file, out } = this.#options;
    const stem = file.replace(/^.*[\\/]|(?:\.races)?\.\w+$/g, '');
    const id = masked(finding.id).replace(/[^\w.-]+/g, '-');
    const path = join(out, `${stem}-${id.slice(0, ID_LENGTH_MAX)}.json`);
    const isTaken = [...this.#saved.values()].some(({ saved }) => saved?.toLowerCase() === path.toLowerCase());
    return isTaken ? path.replace(/\.json$/, `-${this.#saved.size}.json`) : path;
  }

  #notFound(): readonly string[] {
    const found = [...this.#saved.keys()].flatMap(idsOf);
    const gone = [...this.#accepted.keys()].filter((id) => !found.includes(id));
    return gone.map((id) => `${acceptedPathOf(this.#options.file)} accepts ${id}, which was not found`);
  }
}
