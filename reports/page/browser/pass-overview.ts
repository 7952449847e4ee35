/** The top of the page of a pass: the system, the chart of the whole run, what happened, and what was checked. */
import { crossCheckLines, type SpecCrossCheck } from '../../cross-check.js';
import type { CheckedInvariant, Checks, Outcome } from '../../overview/overview.js';
import { checksText, invariantsText, tlcInvariantsText, kindsText, nameOf, OUTCOME_WORDS, outcomesText } from '../../overview/sentences.js';
import { timelineOf } from '../../overview/timeline.js';
import { counted, grouped } from '../../text.js';
import type { OpenedPage } from '../opened-page.js';
import type { WholeRun } from '../whole-run.js';
import { button, drawing, element } from './dom.js';
import { RunChart, SYMBOLS } from './run-chart.js';
import type { Period } from './time-axis.js';
import { measurementText } from '../../../src/core/measurement.js';

const SYMBOL_WORDS: Readonly<Record<keyof typeof SYMBOLS, string>> = {
  death: 'dies',
  stop: 'is asked to stop',
  restart: 'starts again',
  takeover: 'takes over',
  recovery: 'recovers',
  pause: 'is paused',
};

const RESULT_WORDS: Readonly<Record<CheckedInvariant['result'], string>> = {
  holds: 'holds',
  violated: 'violated',
  unexercised: 'nothing to check',
  unknown: 'not judged',
};

export class PassOverview {
  readonly root: HTMLElement;
  readonly #chart: RunChart;
  readonly #zooms: readonly { readonly period: Period; readonly control: HTMLButtonElement }[];

  constructor({ facts, events }: OpenedPage, run: WholeRun, onPick: (index: number) => void) {
    this.#chart = new RunChart(run, facts.spans, events, onPick, (period) => this.#zoom(period));
    this.#zooms = periodsOf(run).map(([name, period], place) => ({
      period,
      control: button({ 'aria-pressed': String(place === 0) }, () => this.#zoom(period), name),
    }));
    const controls = element(
      'span',
      { class: 'levels', role: 'group', 'aria-label': 'Period' },
      ...this.#zooms.map(({ control }) => control),
    );
    const hint = element('span', { class: 'hint' }, 'Click any moment to see its events. Drag to zoom in.');
    this.root = element(
      'div',
      { class: 'pass' },
      headerOf(run, facts.kind, facts.caveats),
      element(
        'section',
        { 'aria-label': 'The whole run' },
        element('div', { class: 'bar' }, controls, hint),
        this.#chart.root,
        legendOf(run),
      ),
      element('div', { class: 'columns' }, storyOf(run, onPick), run.checks && checksOf(run.checks, run.tlc?.specs ?? [])),
    );
  }

  /** Call this when it is in the document, and when the window has another width. */
  draw(): void {
    this.#chart.draw();
  }

  #zoom(period: Period): void {
    for (const zoom of this.#zooms) zoom.control.setAttribute('aria-pressed', String(zoom.period === period));
    this.#chart.draw(period);
  }
}

function periodsOf({ faults, endMicros }: WholeRun): readonly (readonly [string, Period])[] {
  const whole = ['The whole run', [0, Math.max(1, endMicros)]] as const;
  const fired = faults.filter((fault) => fault.fired);
  const from = Math.min(...fired.map(({ fromMicros }) => fromMicros));
  const to = Math.max(...fired.map(({ toMicros }) => toMicros));
  if (!(to > from)) return [whole];
  // Recovery follows the faults.
  return [whole, ['Around the faults', [Math.max(0, from - (to - from) / 10), Math.min(endMicros, to + (to - from) / 2)]]];
}

function headerOf(run: WholeRun, kind: string, caveats: readonly string[]): HTMLElement {
  const { system = 'The run has passed', operations, faults, moments, checks, tlc } = run;
  const countOf = (wanted: string): number => moments.filter((moment) => moment.kind === wanted).length;
  const fired = new Set(faults.filter((fault) => fault.fired).map(({ id }) => id)).size;
  const effects = ['death', 'restart', 'takeover'].flatMap((name) => (countOf(name) === 0 ? [] : counted(countOf(name), name)));
  const struck = [fired === 0 ? 'none fired' : `${counted(fired, 'kind')} fired`, ...(run.omitted === 0 ? effects : [])];
  const rows: readonly (readonly [string, string])[] = [
    ...(operations.total === 0 ? [] : [['Operations', `${outcomesText(operations)} (${kindsText(operations)})`] as const]),
    ...(run.measurements ?? []).map((one) => ['Measured', measurementText(one)] as const),
    ['Faults', struck.join(', ')],
    ...(checks === undefined ? [] : [['Checked', checksText(checks)] as const]),
    ...(tlc === undefined ? [] : [['Cross-check', crossCheckLines(tlc).join('; ')] as const]),
    ...caveats.map((caveat) => ['Caveat', caveat] as const),
  ];
  return element(
    'header',
    { class: 'summary' },
    element('h1', {}, element('b', { class: 'passes' }, `${kind}: `), element('bdi', {}, system)),
    element(
      'dl',
      {},
      ...rows.flatMap(([name, text]) => [element('dt', { class: name.toLowerCase() }, name), element('dd', {}, element('bdi', {}, text))]),
    ),
  );
}

/** Only what the chart has. */
function legendOf({ moments, bars, faults, operations }: WholeRun): HTMLElement {
  const entry = (shape: SVGElement, words: string): HTMLElement =>
    element('span', {}, drawing('svg', { width: 16, height: 14, viewBox: '-8 -7 16 14', 'aria-hidden': 'true' }, shape), words);
  const box = (name: string): SVGElement => drawing('rect', { class: name, x: -7, y: -5, width: 14, height: 10 });
  const kinds = (Object.keys(SYMBOLS) as (keyof typeof SYMBOLS)[]).filter((kind) => moments.some((moment) => moment.kind === kind));
  const outcomes = (Object.keys(OUTCOME_WORDS) as Outcome[]).filter((outcome) => bars.some((bar) => bar.outcome === outcome));
  return element(
    'p',
    { class: 'key' },
    ...(faults.some(({ fired }) => fired) ? [entry(box('active'), 'fault is active')] : []),
    ...kinds.map((kind) => entry(drawing('path', { class: `symbol ${kind}`, d: SYMBOLS[kind] }), SYMBOL_WORDS[kind])),
    ...outcomes.map((outcome) => entry(box(`request ${outcome}`), `operation ${OUTCOME_WORDS[outcome]}`)),
    bars.length < operations.total ? element('span', {}, `only the first ${grouped(bars.length)} operations are drawn`) : undefined,
  );
}

function storyOf(run: WholeRun, onPick: (index: number) => void): HTMLElement {
  const lines = timelineOf(run).map(({ kind, event, atMicros, text }) =>
    element(
      'li',
      { class: kind },
      element('span', { class: 'code' }, `${(atMicros / 1_000_000).toFixed(3)} s`),
      button({ class: 'link' }, () => onPick(event), element('bdi', {}, text)),
    ),
  );
  const idle = [...new Set(run.faults.filter(({ fired }) => !fired).map(({ id }) => id))];
  return element(
    'section',
    { class: 'happened' },
    element('h2', {}, 'What happened'),
    element('ol', {}, ...lines),
    run.omitted === 0 ? undefined : element('p', { class: 'hint' }, `And ${grouped(run.omitted)} more, which the log below has.`),
    idle.length === 0 ? undefined : element('p', { class: 'hint' }, `Active, but never fired: ${idle.join(', ')}`),
  );
}

function checksOf({ specs, invariants }: Checks, ofTlc: readonly SpecCrossCheck[]): HTMLElement {
  const namesOf = (some: readonly CheckedInvariant[]): HTMLElement[] =>
    some.map((one) => element('bdi', { class: `invariant ${one.result}`, title: `${one.id}: ${RESULT_WORDS[one.result]}` }, nameOf(one)));
  const rows = specs.map(({ module, steps, instancesLeft, invariants: own, tlcInvariants }) => {
    const tlc = ofTlc.find((spec) => spec.module === module);
    const notes = [
      ...(tlc === undefined ? [] : [`TLC: ${tlc.result}`]),
      ...(instancesLeft === 0 ? [] : [`${counted(instancesLeft, 'instance')} only in part`]),
    ];
    return element(
      'tr',
      {},
      element('th', { scope: 'row' }, element('bdi', {}, module)),
      element('td', { class: 'steps' }, counted(steps, 'step'), ...notes.map((note) => element('div', { class: 'hint' }, note))),
      element(
        'td',
        {},
        ...namesOf(own),
        ...(tlcInvariants === undefined ? [] : [element('bdi', { class: 'hint' }, tlcInvariantsText(tlcInvariants))]),
      ),
    );
  });
  const others = element(
    'details',
    { open: specs.length === 0 },
    element('summary', {}, `${specs.length === 0 ? '' : 'Without a spec: '}${invariantsText(invariants)}`),
    ...namesOf(invariants),
  );
  const key = element(
    'span',
    { class: 'hint' },
    ...(['holds', 'unexercised'] as const).map((result) => element('span', { class: `invariant ${result}` }, RESULT_WORDS[result])),
  );
  return element(
    'section',
    { class: 'checked' },
    element('h2', {}, 'What was checked ', key),
    rows.length === 0 ? undefined : element('table', {}, element('tbody', {}, ...rows)),
    invariants.length === 0 ? undefined : others,
  );
}
