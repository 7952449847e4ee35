/**
 * Judges whether the report of a known bug shows its cause. A step is one turn of a host's event loop that has events, with its silent turns before it. It differs if the same case without
 * the bug has no step with the same time, host and events. The steps of the bug are the first one that differs, and each later one that differs
 * and in which a part that the bug replaces is called or finishes.
 */
import { explain } from '../reports/explain.js';
import { simulateCase, type Watching } from '../runner/runs/simulate-case.js';
import { find } from '../runner/cases/catalogue.js';
import type { Catalogue } from '../src/core/catalogue.js';
import type { KnownBug } from '../src/core/known-bug.js';
import type { Case, Run } from '../src/core/run.js';
import { canonical, type TraceEvent } from '../src/core/trace.js';

const LINES_MAX = 40;

export interface CauseShown {
  /** Under "What led there". */
  readonly lines: number;
  /** The events in steps of the bug, by their index. */
  readonly ofBug: readonly number[];
  /** Whether one of the lines is such an event, and they are at most `LINES_MAX`. */
  readonly isShown: boolean;
  /** The same without the event that showed the failure, which every report has. */
  readonly isShownEarlier: boolean;
}

type Method = (this: unknown, ...given: readonly unknown[]) => unknown;

const isMethod = (value: unknown): value is Method => typeof value === 'function';

function methodsOf(object: object): readonly string[] {
  const own = Object.entries(Object.getOwnPropertyDescriptors(object));
  const parent = Object.getPrototypeOf(object) as object | null;
  const names = own.filter(([name, { value }]) => name !== 'constructor' && isMethod(value)).map(([name]) => name);
  return parent === null || parent === Object.prototype ? names : [...new Set([...names, ...methodsOf(parent)])];
}

/** @param isPart whether what it returns is a part too, as that of a factory is. */
function watchedMethod(method: Method, onActive: () => void, isPart: boolean): Method {
  return function (...given) {
    onActive();
    const result = method.call(this, ...given);
    if (result instanceof Promise) result.then(onActive, onActive);
    else if (isPart) return watched(result, onActive, false);
    return result;
  };
}

/** Objects are changed in place, because their methods use private fields. */
function watched(part: unknown, onActive: () => void, isFactory: boolean): unknown {
  if (isMethod(part)) return watchedMethod(part, onActive, isFactory);
  if (typeof part !== 'object' || part === null || Array.isArray(part) || part instanceof Map || ArrayBuffer.isView(part)) return part;
  for (const name of methodsOf(part)) Reflect.set(part, name, watchedMethod(Reflect.get(part, name) as Method, onActive, false));
  return part;
}

function watchedBug(bug: KnownBug, onActive: () => void): KnownBug {
  return {
    ...bug,
    parts(correct) {
      const parts = Object.entries(bug.parts(correct) as object);
      const isWrong = (name: string, part: unknown): boolean => part !== Reflect.get(correct as object, name);
      return Object.fromEntries(parts.map(([name, part]) => [name, isWrong(name, part) ? watched(part, onActive, true) : part]));
    },
  };
}

interface Step {
  readonly events: TraceEvent[];
  readonly host: string;
  hasWrongPart: boolean;
}

async function stepsOf(run: Case, catalogue: Catalogue): Promise<{ run: Run; trace: readonly TraceEvent[]; steps: readonly Step[] }> {
  const steps: Step[] = [{ events: [], host: '', hasWrongPart: false }];
  const current = (): Step => steps.at(-1) as Step; // never empty
  const bugs = run.bug === undefined ? [] : [watchedBug(find('bug', catalogue.bugs, run.bug), () => (current().hasWrongPart = true))];
  // A recorder of its own would replace the one that describes events, so this notes where each step begins.
  const firsts: number[] = [0];
  let next = 0;
  let lastEvent = -1;
  const watching: Watching = {
    record: true,
    listeners: [({ index }) => void (next = index + 1)],
    onProgress(events, _micros, host) {
      if (events === lastEvent) return;
      lastEvent = events;
      steps.push({ events: [], host, hasWrongPart: false });
      firsts.push(next);
    },
  };
  const simulated = await simulateCase(run, { ...catalogue, bugs }, watching);
  if (typeof simulated === 'string') throw new Error(simulated);
  for (const [nth, { events }] of steps.entries()) events.push(...simulated.trace.slice(firsts[nth], firsts[nth + 1]).filter(isNoPacket));
  return { run: simulated.run, trace: simulated.trace, steps: withoutSilent(steps) };
}

/** No report can show a turn without events, so it joins the next one of its host. */
function withoutSilent(turns: readonly Step[]): readonly Step[] {
  const waiting = new Set<string>();
  return turns.flatMap((turn) => {
    if (turn.events.length > 0) return [{ ...turn, hasWrongPart: waiting.delete(turn.host) || turn.hasWrongPart }];
    if (turn.hasWrongPart) waiting.add(turn.host);
    return [];
  });
}

const isNoPacket = ({ body }: TraceEvent): boolean => body.type !== 'send' && body.type !== 'deliver';

const keyOf = ({ events }: Step): string => canonical(events.map(({ at, node, body }) => [at, node, body]));

/** Throws if the case passes, or if watching the parts has changed the run. */
export async function causeShown(failing: Case, catalogue: Catalogue): Promise<CauseShown> {
  const { bug, ...correct } = failing;
  const plain = await simulateCase(failing, catalogue, {});
  const { run, trace, steps } = await stepsOf(failing, catalogue);
  if (typeof plain === 'string' || plain.run.verdict === 'pass') throw new Error(`the case of ${bug} does not fail`);
  if (plain.run.traceHash !== run.traceHash) throw new Error(`watching the parts of ${bug} has changed its run`);

  const usual = new Set((await stepsOf(correct, catalogue)).steps.map(keyOf));
  const differing = steps.filter((step) => !usual.has(keyOf(step)));
  const ofBug = differing.filter((step, nth) => nth === 0 || step.hasWrongPart).flatMap(({ events }) => events.map(({ index }) => index));
  const { events } = explain(run, trace);
  const shown = events.length <= LINES_MAX ? events.filter((index) => ofBug.includes(index)) : [];
  return {
    lines: events.length,
    ofBug,
    isShown: shown.length > 0,
    isShownEarlier: shown.some((index) => index !== run.violations[0]?.event),
  };
}
