/**
 * Runs a case in this thread for a debugger. Simulated time only moves between events, so it stands still at a breakpoint.
 *
 * A statement is sent long after the user's call has returned, so no stack at its event has the user's code. A first run therefore finds out which
 * call is behind the event, and in which turn of the kernel it was made. The second run sets a breakpoint there when that turn begins.
 */
import inspector from 'node:inspector';
import { pathToFileURL } from 'node:url';
import { plainWords } from '../../reports/plain-events.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import type { Case } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { UsageError } from '../../src/core/usage-error.js';
import { unguarded } from '../../src/sim/guard/gate.js';
import { find } from '../cases/catalogue.js';
import type { Debugging } from './debug-flags.js';
import { killable } from '../signals/interrupt.js';
import type { UserCall } from '../runs/recording/call-origins.js';
import { recordingOf } from '../runs/recording/recording.js';
import type { CaseOutcome } from '../runs/run-case.js';
import { type SimulatedCase, simulateCase, type Watching } from '../runs/simulate-case.js';

/** An event without a line, such as a start or an arriving request, pauses at the first call of the user's code within so many further events. */
const EVENTS_AFTER_MAX = 50;

interface Target {
  readonly event: TraceEvent;
  readonly call: UserCall | undefined;
}

async function simulated(run: Case, catalogue: Catalogue, watching: Watching): Promise<SimulatedCase> {
  const result = await simulateCase(run, catalogue, { record: true, ...watching });
  if (typeof result === 'string') throw new UsageError(result);
  return result;
}

const recordingFor = (run: Case, catalogue: Catalogue): ReturnType<typeof recordingOf> =>
  recordingOf(find('scenario', catalogue.scenarios, run.scenario), catalogue);

async function targetOf(run: Case, catalogue: Catalogue, at: number): Promise<Target> {
  const { recorder, calls } = recordingFor(run, catalogue);
  let event: TraceEvent | undefined;
  let call: UserCall | undefined;
  if (calls !== undefined) {
    calls.onPlaced = ({ index }, origin) => void (call = index === at ? origin.call : call);
    calls.origins.onCall = (origin) => void (call ??= origin.node === event?.node ? origin.call : undefined);
  }
  const { trace } = await simulated(run, catalogue, {
    ...(calls && { calls }),
    recorder: (one) => {
      recorder(one);
      if (one.index === at) event = one;
    },
    // The run may hang later, which is often why it is debugged.
    endsAt: ({ index }) => index >= at + (call === undefined && calls !== undefined ? EVENTS_AFTER_MAX : 0),
  });
  if (event === undefined)
    throw new UsageError(`--at ${at}: the run has only the events 0 to ${trace.length - 1}; --verbose and the page show their numbers`);
  return { event, call };
}

/** Pauses the next time that this code runs. The debugger of the user resumes it. Returns the function that removes the breakpoint. */
function breakOnceAt({ file, line, column }: UserCall): () => void {
  const session = new inspector.Session();
  session.connect();
  let id = '';
  const remove = (): void => {
    session.post('Debugger.removeBreakpoint', { breakpointId: id });
    // Otherwise this session would keep the program paused when the user's debugger detaches.
    session.post('Debugger.disable');
  };
  session.on('Debugger.paused', ({ params }) => (params.hitBreakpoints?.includes(id) === true ? remove() : undefined));
  session.post('Debugger.enable');
  const url = file.startsWith('file:') ? file : pathToFileURL(file).href;
  // A session of the same thread responds at once.
  session.post(
    'Debugger.setBreakpointByUrl',
    { url, lineNumber: line - 1, columnNumber: column - 1 },
    (_error, set) => void (id = set?.breakpointId ?? ''),
  );
  return () => session.disconnect();
}

function waitForDebugger(port: number, target: Target | undefined): void {
  if (target !== undefined) {
    const { index, node, source } = target.event;
    const where =
      target.call === undefined
        ? 'in the simulator, which has the emitting code on its stack'
        : `in your code${source === undefined ? '' : ` at ${source}`}`;
    process.stderr.write(`Event ${index}: ${node === '' ? 'world' : node} ${plainWords(target.event)}\nThe run pauses ${where}.\n`);
  }
  // It is open already under `node --inspect`, and in the debug terminal of an editor.
  if (inspector.url() !== undefined) return;
  inspector.open(port, '127.0.0.1');
  if (inspector.url() === undefined)
    throw new UsageError(`no debugger can attach, because port ${port} is in use; name another with --debug-port`);
  process.stderr.write('Waiting for a debugger to attach.\n');
  inspector.waitForDebugger();
}

/** Throws UsageError for an event that the run does not have, and for a port that is in use. */
export const debugRun = (run: Case, catalogue: Catalogue, debugging: Debugging): Promise<CaseOutcome> =>
  killable(() => debugged(run, catalogue, debugging));

async function debugged(run: Case, catalogue: Catalogue, { port, at }: Debugging): Promise<CaseOutcome> {
  process.setSourceMapsEnabled(true);
  const target = at === undefined ? undefined : await targetOf(run, catalogue, at);
  waitForDebugger(port, target);
  const { recorder, calls } = recordingFor(run, catalogue);
  const call = target?.call;
  let disconnect: (() => void) | undefined;
  if (calls !== undefined && call !== undefined) {
    calls.onTurn = (turn) => {
      if (turn === call.turn) disconnect = unguarded(() => breakOnceAt(call));
      if (turn === call.turn + 1) unguarded(() => disconnect?.());
    };
  }
  const begun = performance.now();
  const result = await simulated(run, catalogue, {
    ...(calls && { calls }),
    prints: true,
    recorder: (event) => {
      recorder(event);
      // oxlint-disable-next-line no-debugger
      if (event.index === at && call === undefined) debugger;
    },
  });
  disconnect?.();
  return { run: result.run, trace: result.trace, wallMs: performance.now() - begun, completed: true };
}
