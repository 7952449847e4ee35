/**
 * The second process of a determinism check, started by `determinism-check.ts`. It loads the program under test with the first case, so
 * that `AmbientWatch` can be installed before.
 */
import fs from 'node:fs';
import { unguarded } from '../../../src/sim/guard/gate.js';
import { keepStandIns } from '../../../src/sim/guard/guard.js';
import { encodeEvent, type TraceEvent } from '../../../src/core/trace.js';
import { adoptDiscoveries } from '../../cases/discoveries.js';
import { loadCatalogue, simulateCase, type Watching } from '../../runs/simulate-case.js';
import { AmbientWatch, programFrames } from './ambient-watch.js';
import { HEARTBEAT, type SecondProcessSettings, type SecondRunAnswer, type SecondRunDetails, type SecondRunOrder } from './determinism.js';
import { comparableOutput } from '../../../src/core/printed-output.js';
import { withRealPaths } from '../../../src/sim/hosts/stack-paths.js';

/** A minor collection takes about a millisecond. */
const EVENTS_PER_MINOR_COLLECTION = 1_000;
/** A full collection also clears weak references, and takes as long as a run. So only some runs have one, each at another event. */
const EVENTS_PER_FULL_COLLECTION = 101_000;
const AMBIENT_NAMED_MAX = 3;

const settings = JSON.parse(process.argv[2] ?? '') as SecondProcessSettings;
const watch = new AmbientWatch();
let watching = false;

async function answer({ id, run, judged, want, discoveries }: SecondRunOrder): Promise<SecondRunAnswer> {
  beat(true);
  if (discoveries !== undefined) adoptDiscoveries(discoveries);
  const wantsDetails = typeof want === 'number';
  // The program must not be loaded yet, so the parent starts a new process for this.
  if (wantsDetails && !watching) watch.install();
  watching ||= wantsDetails;
  const catalogue = await loadCatalogue(settings.catalogueUrl);
  if (typeof catalogue === 'string') return { id, kind: 'refused', reason: catalogue };
  keepStandIns();
  let stack = '';
  watch.clear();
  const recorder = ({ index }: TraceEvent): void => {
    watch.at = index;
    if (index === want) stack = programFrames(withRealPaths(new Error('emitted here').stack ?? ''));
  };
  const options: Watching = {
    judged,
    tlc: judged ? 'verdict' : 'later',
    record: want === 'trace',
    ...(wantsDetails ? { recorder } : {}),
    ...(settings.different ? { drain: 'fallback' } : {}),
    onProgress(events) {
      beat(events === 0);
      if (settings.different) collectSometimes();
    },
  };
  const simulated = await simulateCase(run, catalogue, options);
  watch.at = undefined;
  if (typeof simulated === 'string') return { id, kind: 'refused', reason: simulated };
  const { verdict, traceHash, outputHash, events } = simulated.run;
  const details: SecondRunDetails = {
    stack,
    ambient: wantsDetails
      ? watch
          .before(want)
          .slice(0, AMBIENT_NAMED_MAX)
          .map(({ api, stack: from }) => `${api}\n${from}`)
      : [],
  };
  return {
    id,
    kind: 'simulated',
    verdict,
    traceHash,
    outputHash,
    events,
    trace: simulated.trace.map(comparableEvent),
    ...(wantsDetails ? { details } : {}),
  };
}

const comparableEvent = (event: TraceEvent): string =>
  encodeEvent(event.text === undefined ? event : { ...event, text: comparableOutput(event.text) });

/** Saved before the guard and `AmbientWatch` replace them. */
const [uptime, writeSync] = [process.uptime.bind(process), fs.writeSync];
let lastBeat = { atMs: 0, isLoading: true };

function beat(isLoading: boolean): void {
  const atMs = uptime() * 1_000;
  if (isLoading === lastBeat.isLoading && atMs - lastBeat.atMs < settings.heartbeatMs) return;
  lastBeat = { atMs, isLoading };
  unguarded(() => writeSync(HEARTBEAT.descriptor, isLoading ? HEARTBEAT.loading : HEARTBEAT.running));
}

/** Events of all runs of this process. */
let eventsSeen = 0;

function collectSometimes(): void {
  eventsSeen++;
  if (eventsSeen % EVENTS_PER_FULL_COLLECTION === 0) globalThis.gc?.();
  else if (eventsSeen % EVENTS_PER_MINOR_COLLECTION === 0) globalThis.gc?.({ type: 'minor' });
}

process.on('message', (order: SecondRunOrder) => {
  // When an assertion of the simulator fails, this process ends, and the parent reports its error output.
  void answer(order).then((reply) => process.send?.(reply));
});
// Ctrl-C reaches every process of the terminal. The parent handles it and ends this process.
process.on('SIGINT', () => {});
// The parent has ended.
process.on('disconnect', () => process.exit());
