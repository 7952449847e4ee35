/**
 * Searches all schedules and fault choices of a small case, up to a bound. Every run starts from the beginning and follows a route of
 * choices. The decisions that it meets give new routes. Batches have a fixed size, and their results are added in order, so that the search
 * is the same for any number of workers.
 */
import { CaveatCounts } from '../../runs/caveat-counts.js';
import { type Attempt, WatchedPool } from '../../runs/watched-pool.js';
import type { ExploreAnswer, ExploreOrder } from './explore-worker.js';
import type { Explored } from './explored-run.js';
import { Odometer, type Route } from './odometer.js';
import { StateTable } from './state-table.js';
import type { CutShort, ExploreOptions, ExploreReport, Failure, Search } from './search.js';

const WORKER = new URL('explore-worker.js', import.meta.url);
/** Independent of the number of workers. */
const BATCH = 64;
/** The table then takes 12 MB and holds about 786 000 states. */
const STATES = 2 ** 20;

/**
 * Rejects when the catalogue cannot run the case, and when an assertion of the simulator fails. An interrupted search still gives its
 * report.
 */
export async function explore(search: Search, options: ExploreOptions): Promise<ExploreReport> {
  const { runsMax, signal } = options;
  const pool = new WatchedPool(options);
  const catalogueUrl = options.catalogueUrl.href;
  const table = new StateTable(STATES);
  const odometer = new Odometer();
  const counts = { runs: 0, cut: 0, decisions: 0, beyond: 0, longest: 0 };
  const caveats = new CaveatCounts();
  const report = (cutShort: CutShort | undefined, failure?: Failure): ExploreReport => ({
    ...counts,
    states: table.size,
    routes: odometer.known,
    turns: odometer.turns,
    caveats: caveats.all(),
    cutShort,
    failure,
  });
  const run = (route: Route): Promise<Attempt<ExploreAnswer>> =>
    pool.run<ExploreOrder, ExploreAnswer>(WORKER, { search, route, table: table.buffer, catalogueUrl });

  try {
    while (odometer.waiting > 0) {
      if (counts.runs >= runsMax) return report('runs');
      const routes = odometer.take(Math.min(BATCH, runsMax - counts.runs));
      const attempts = await Promise.all(routes.map(run));
      for (const [index, route] of routes.entries()) {
        const attempt = attempts[index] as Attempt<ExploreAnswer>; // one for each route
        counts.runs++;
        if (attempt.kind === 'died') return report('failure', { route });
        const { answer } = attempt;
        if (answer.kind === 'refused') throw new Error(answer.reason);
        const { explored } = answer;
        addRun(explored, route, table, odometer, counts);
        caveats.add(explored.caveats);
        if (explored.failing !== undefined) {
          return report('failure', { route, found: { case: explored.failing, verdict: explored.verdict } });
        }
      }
      options.onBatch?.(report(undefined));
    }
    return report(undefined);
  } catch (error) {
    if (signal.aborted) return report('interrupted');
    throw error;
  } finally {
    await pool.end();
  }
}

interface Counts {
  cut: number;
  decisions: number;
  beyond: number;
  longest: number;
}

function addRun(explored: Explored, route: Route, table: StateTable, odometer: Odometer, counts: Counts): void {
  const { points, isCut, decisions, branches } = explored;
  // An earlier run of the same batch may have reached this state. Its routes cover everything after it.
  const met = points.findIndex(({ position, state, left }) => position >= route.length && table.has(state, left));
  const newPoints = met < 0 ? points : points.slice(0, met);
  for (const { position, state, left } of newPoints) if (position >= route.length) table.put(state, left);
  odometer.branch(route, newPoints);
  counts.longest = Math.max(counts.longest, decisions);
  if (isCut || met >= 0) {
    counts.cut++;
    return;
  }
  counts.decisions += decisions;
  counts.beyond += decisions - branches;
}
