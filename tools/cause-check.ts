/**
 * Judges whether the report of a known bug shows its cause. A step is one turn of a host's event loop that has events, with its silent turns before it. It differs if the same case without
 * the bug has no step with the same time, host and events. The steps of the bug are the first one that differs, and each later one that differs
 * and in which a function that the bug edits begins or ends.
 */
import { readFileSync } from 'node:fs';
import { MagicString } from 'magic-string';
import { type ArrowFunctionExpression, type Function as FunctionNode, type Node, parseSync } from 'oxc-parser';
import { explain } from '../reports/explain.js';
import { simulateCase, type Watching } from '../runner/runs/simulate-case.js';
import type { Catalogue } from '../src/core/catalogue.js';
import type { Edit } from '../src/core/known-bug.js';
import type { Case, Run } from '../src/core/run.js';
import { canonical, type TraceEvent } from '../src/core/trace.js';
import { nodesIn } from '../runner/cases/edits/assertion-values.js';
import { editedSources, pathOfEdit } from '../runner/cases/edits/edited-source.js';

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

/** The edited code calls this global function. */
const MARK = 'onCodeOfBug';
/** Comments around each replacement. */
const BEGIN = '/*<*/';
const END = '/*>*/';
const MARKED = new RegExp(`${RegExp.escape(BEGIN)}.*?${RegExp.escape(END)}`, 'gs');

const isFunction = (node: Node): node is FunctionNode | ArrowFunctionExpression =>
  /^(?:Arrow)?Function(?:Expression|Declaration)$/.test(node.type);

/** Makes each function that the bug edits or adds call `MARK` when it begins and when it ends. That moves no microtask. */
function watchedEdits(edits: readonly Edit[]): readonly Edit[] {
  return [...Map.groupBy(edits, ({ file }) => file)].map(([file, ofFile]) => {
    const path = pathOfEdit({ file });
    const original = readFileSync(path, 'utf8');
    const marked = ofFile.map((edit) => ({ ...edit, replacement: `${BEGIN}${edit.replacement}${END}` }));
    const [source = ''] = (editedSources(marked).get(path) ?? '').split('\n//# sourceMappingURL');
    const bodies = nodesIn(parseSync(path, source).program).flatMap((node) => (isFunction(node) && node.body !== null ? [node.body] : []));
    const touched = [...source.matchAll(MARKED)].flatMap(({ index: start, 0: text }) => {
      const end = start + text.length;
      const around = bodies.findLast((body) => body.start <= start + BEGIN.length && start + BEGIN.length <= body.end);
      return bodies.filter((body) => body === around || (start <= body.start && body.start <= end));
    });
    const watched = new MagicString(source);
    for (const { type, start, end } of new Set(touched)) {
      const call = `globalThis.${MARK}?.()`;
      if (type === 'BlockStatement') watched.appendLeft(start + 1, `${call}; try {`).prependRight(end - 1, `} finally { ${call}; }`);
      else watched.appendLeft(start, `(${call}, `).prependRight(end, ')');
    }
    return { file, original, replacement: watched.toString() };
  });
}

interface Step {
  readonly events: TraceEvent[];
  readonly host: string;
  hasCodeOfBug: boolean;
}

async function stepsOf(run: Case, catalogue: Catalogue): Promise<{ run: Run; trace: readonly TraceEvent[]; steps: readonly Step[] }> {
  const steps: Step[] = [{ events: [], host: '', hasCodeOfBug: false }];
  const current = (): Step => steps.at(-1) as Step; // never empty
  const bugs = catalogue.bugs.flatMap((bug) => (bug.id === run.bug && 'edits' in bug ? [{ ...bug, edits: watchedEdits(bug.edits) }] : []));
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
      steps.push({ events: [], host, hasCodeOfBug: false });
      firsts.push(next);
    },
  };
  Reflect.set(globalThis, MARK, () => void (current().hasCodeOfBug = true));
  const simulated = await simulateCase(run, { ...catalogue, bugs }, watching).finally(() => Reflect.deleteProperty(globalThis, MARK));
  if (typeof simulated === 'string') throw new Error(simulated);
  for (const [nth, { events }] of steps.entries()) events.push(...simulated.trace.slice(firsts[nth], firsts[nth + 1]).filter(isNoPacket));
  return { run: simulated.run, trace: simulated.trace, steps: withoutSilent(steps) };
}

/** No report can show a turn without events, so it joins the next one of its host. */
function withoutSilent(turns: readonly Step[]): readonly Step[] {
  const waiting = new Set<string>();
  return turns.flatMap((turn) => {
    if (turn.events.length > 0) return [{ ...turn, hasCodeOfBug: waiting.delete(turn.host) || turn.hasCodeOfBug }];
    if (turn.hasCodeOfBug) waiting.add(turn.host);
    return [];
  });
}

const isNoPacket = ({ body }: TraceEvent): boolean => body.type !== 'send' && body.type !== 'deliver';

const keyOf = ({ events }: Step): string => canonical(events.map(({ at, node, body }) => [at, node, body]));

/** Throws if the case passes, or if watching the code has changed the run. */
export async function causeShown(failing: Case, catalogue: Catalogue): Promise<CauseShown> {
  const { bug, ...correct } = failing;
  const plain = await simulateCase(failing, catalogue, {});
  const { run, trace, steps } = await stepsOf(failing, catalogue);
  if (typeof plain === 'string' || plain.run.verdict === 'pass') throw new Error(`the case of ${bug} does not fail`);
  if (plain.run.traceHash !== run.traceHash) throw new Error(`watching the code of ${bug} has changed its run`);

  const usual = new Set((await stepsOf(correct, catalogue)).steps.map(keyOf));
  const differing = steps.filter((step) => !usual.has(keyOf(step)));
  const ofBug = differing.filter((step, nth) => nth === 0 || step.hasCodeOfBug).flatMap(({ events }) => events.map(({ index }) => index));
  const { events } = explain(run, trace);
  const shown = events.length <= LINES_MAX ? events.filter((index) => ofBug.includes(index)) : [];
  return {
    lines: events.length,
    ofBug,
    isShown: shown.length > 0,
    isShownEarlier: shown.some((index) => index !== run.violations[0]?.event),
  };
}
