/** The search of `races`, which saves and prints each finding as it comes. */
import { join } from 'node:path';
import { failsSearch, type RacesReport } from '../report/races-report.js';
import { findingText } from '../report/races-text.js';
import { counted } from '../../../reports/text.js';
import { messageOf } from '../../../src/core/values.js';
import { writeConfirmation } from '../confirmation/confirmation.js';
import type { Found } from '../findings.js';
import { showProgress } from '../progress.js';
import type { ProgressLines } from '../../output/progress-lines.js';
import { writeReport } from '../reporting.js';
import { Runs, Stopped } from '../running/runs.js';
import { Threads } from '../running/threads.js';
import { Explorer } from '../search/explorer.js';
import { printError, printText } from '../../output/print.js';
import { wantsColour } from '../../commands/flags.js';
import { withInterruptWatch } from '../../signals/interrupt-watch.js';
import type { Opened } from './open.js';

const NOTHING_ACCEPTED = '--accept-all has accepted nothing';

export class Search {
  readonly #opened: Opened;
  readonly #ending = new AbortController();
  readonly #threads: Threads;
  readonly #runs: Runs;
  readonly #explorer: Explorer;
  readonly #progress: ProgressLines;

  constructor(opened: Opened) {
    const { args, signal, settings, project, begunMs, budgetMs, shard, queued, resumable } = opened;
    const journal = resumable?.journal;
    // The way back to where it has stopped does not count, or a short budget would never get further.
    const spentNow = (): number => {
      const sinceMs = args.resume ? journal?.newSinceMs : begunMs;
      return sinceMs === undefined ? 0 : (performance.now() - sinceMs) / budgetMs;
    };
    const spent = args.budget === undefined && !args.resume ? undefined : (): number => journal?.spent(spentNow()) ?? spentNow();
    this.#opened = opened;
    this.#threads = new Threads({ ...project.workers, workers: settings.workers, signal: AbortSignal.any([signal, this.#ending.signal]) });
    this.#runs = new Runs({
      seed: settings.seed,
      isOver: () => spentNow() >= 1,
      journal,
      execute: (order, onBegin) => this.#threads.execute(order, onBegin),
    });
    this.#explorer = new Explorer(this.#runs, {
      ...settings,
      spent,
      accepted: [...opened.reporting.accepted.keys()],
      share: shard ?? queued,
      onFinding: (found) => this.#keep(found),
    });
    this.#progress = showProgress(this.#explorer, this.#runs, args.json);
  }

  /** Returns why it has stopped early, if it has. */
  async run(): Promise<string | undefined> {
    const { args, signal, reporting, queued } = this.#opened;
    try {
      await reporting.writes.attemptFirst(this.#writeInterim());
      const whileBusy = `interrupted while comparing states; ${join(reporting.out, 'report.json')} has the findings so far`;
      await withInterruptWatch(args['accept-all'] ? `${whileBusy}, and ${NOTHING_ACCEPTED}` : whileBusy, () => this.#explorer.explore());
      this.#opened.resumable?.remove();
      return undefined;
    } catch (error) {
      if (signal.aborted) return 'the command was interrupted';
      if (error instanceof Stopped) return messageOf(error);
      if (queued?.lost.aborted === true) return 'the queue could not be used';
      throw error;
    } finally {
      this.#progress.end();
      this.#ending.abort();
      await this.#threads.end();
    }
  }

  /** The last line after a search with a budget that has stopped early. */
  get restText(): string {
    const { args, resumable } = this.#opened;
    if (args.budget === undefined && !args.resume) return '';
    const { done, total } = this.#explorer.routes;
    const routes = total === 0 ? 'any route' : `${total - done} of ${counted(total, 'writing route')}`;
    const reach =
      total > 0 && done === total ? `has reached every writing route (${total}), but has more trials` : `has not reached ${routes}`;
    return `\n${[`The search ${reach}.`, resumable?.advice ?? []].flat().join(' ')}\n`;
  }

  /** For --confirm. */
  async writeConfirmations(): Promise<void> {
    const { reporting, signal } = this.#opened;
    if (!signal.aborted) await reporting.writes.attempt(confirmAll(this.#explorer.ordered(), this.#opened));
  }

  async acceptAll(): Promise<void> {
    const { reporting, signal } = this.#opened;
    if (signal.aborted) printError(`${NOTHING_ACCEPTED}, because the command was interrupted`);
    else await reporting.acceptAll(this.#explorer.findings.all);
  }

  async report(stoppedBecause: string | undefined): Promise<RacesReport> {
    const { reporting, shard } = this.#opened;
    const searched = reporting.searched(this.#explorer, this.#runs, stoppedBecause);
    return reporting.report((await shard?.store(searched)) ?? searched, this.#explorer.ordered());
  }

  /** A job that is killed still leaves what it has found, and never an earlier pass. */
  async #writeInterim(): Promise<void> {
    await writeReport(this.#opened.reporting.out, await this.report('the search had not ended'));
  }

  async #keep(found: Found): Promise<void> {
    const { args, reporting, failOn } = this.#opened;
    const finding = await reporting.save(found);
    await reporting.writes.attempt(this.#writeInterim());
    if (finding === undefined || finding.accepted !== undefined) return;
    this.#progress.clear();
    if (!args.json) printText(findingText(finding, wantsColour(args.color, process.stdout, process.env)));
    if (args['fail-fast'] && failsSearch(finding, failOn)) throw new Stopped('of --fail-fast');
  }
}

const printLine = (line: string): void => printText(`${line}\n`);

async function confirmAll(findings: readonly Found[], { args, project, reporting, signal }: Opened): Promise<void> {
  const print = args.json ? printError : printLine;
  const threads = new Threads({ ...project.workers, workers: 1, signal });
  try {
    for (const found of findings) {
      const { saved } = reporting.savedOf(found).finding;
      if (saved !== undefined) print(await writeConfirmation(found, saved, (order) => threads.execute(order, () => undefined)));
    }
  } finally {
    await threads.end();
  }
}
