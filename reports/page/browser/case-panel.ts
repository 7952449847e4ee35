/** The case of the run: its faults and settings. Where the page can simulate, each change runs the case again at once. */
import type { Case, Run } from '../../../src/core/run.js';
import type { PageFacts } from '../page-facts.js';
import { roughly } from '../../../src/core/trace.js';
import { button, element } from './dom.js';
import { Simulations } from './simulations.js';

/** Follows a digit that is typed, unless another one comes soon. */
const TYPING_MS = 400;

type Outcome = Pick<Run, 'verdict' | 'violations' | 'traceHash'>;

export class CasePanel {
  readonly root: HTMLElement;
  readonly #facts: PageFacts;
  readonly #onRun: (source: string) => void;
  readonly #simulations = new Simulations();
  readonly #disabled = new Set<string>();
  readonly #knobs: Record<string, number>;
  readonly #result = element('div', { class: 'result', role: 'status' });
  #seed: Case['seed'];
  #typing: number | undefined;

  /** @param onRun called with the source of a page when the reader wants to see a run that was simulated here. */
  constructor(facts: PageFacts, onRun: (source: string) => void) {
    this.#facts = facts;
    this.#onRun = onRun;
    this.#knobs = { ...facts.case.knobs };
    this.#seed = facts.case.seed;
    this.root = element('section', { class: 'case', id: 'case', 'aria-label': 'The case' }, this.#faults(), this.#settings());
  }

  #canRun(): boolean {
    return this.#facts.rerun.possible;
  }

  #faults(): HTMLElement {
    const { faults, laterFaults, rerun } = this.#facts;
    const head = ['', 'Fault', 'On', 'When (red: the failure)', 'Did it matter?'].map((name) => element('th', { scope: 'col' }, name));
    const end = Math.max(1, ...faults.map(({ fromMicros }) => fromMicros), this.#endMicros());
    const rows = faults.map((fault) => {
      const { label, hosts, fromMicros, toMicros, parameters, effect, needed } = fault;
      const bar = element('i');
      bar.style.left = `${(100 * fromMicros) / end}%`;
      bar.style.width = `${Math.max(1, (100 * (Math.min(toMicros, end) - fromMicros)) / end)}%`;
      const cells = [
        this.#switch([label], `Keep ${label}`),
        element('bdi', { title: parameters }, label),
        element('bdi', {}, hosts.join(', ') || 'all'),
        element('span', { class: 'episode', title: `${roughly(fromMicros)} to ${roughly(toMicros)}` }, bar),
        effect,
      ];
      return element('tr', { class: needed === false ? 'idle' : '' }, ...cells.map((cell) => element('td', {}, cell)));
    });
    const table = element('table', {}, element('thead', {}, element('tr', {}, ...head)), element('tbody', {}, ...rows));
    const later = this.#facts.case.faults.map(({ label }) => label).filter((label) => !faults.some((fault) => fault.label === label));
    const more =
      laterFaults === 0
        ? undefined
        : element(
            'p',
            {},
            element('label', {}, this.#switch(later, 'Keep later faults'), ` ${laterFaults} more would begin after the failure.`),
          );
    const title = rerun.possible ? 'Change something, and it runs again here' : 'Faults before the failure';
    const hint = rerun.possible
      ? 'Switch off a fault, or change a value: this page simulates the whole run again.'
      : `This page cannot simulate the run: ${rerun.why}.`;
    return element(
      'div',
      {},
      element('h2', {}, title),
      element('p', { class: 'hint' }, hint),
      this.#canRun() ? this.#controls() : undefined,
      rows.length === 0 ? element('p', {}, 'No fault had begun by then.') : table,
      more,
    );
  }

  #endMicros(): number {
    const { likelihood, faults } = this.#facts;
    return Math.max(0, ...likelihood.map(({ atMicros }) => atMicros), ...faults.map(({ fromMicros }) => fromMicros));
  }

  #switch(labels: readonly string[], name: string): Node | undefined {
    if (!this.#canRun()) return undefined;
    const box = element('input', { type: 'checkbox', checked: true, 'aria-label': name });
    box.addEventListener('input', () => {
      for (const label of labels) {
        if (box.checked) this.#disabled.delete(label);
        else this.#disabled.add(label);
      }
      void this.#run();
    });
    return box;
  }

  #controls(): HTMLElement {
    const seed = element('input', {
      type: 'text',
      inputmode: 'numeric',
      size: 8,
      value: String(this.#facts.case.seed),
      'aria-label': 'Seed',
    });
    seed.addEventListener('input', () => {
      const text = seed.value.trim();
      if (/^\d{1,15}$/.test(text)) this.#seed = Number(text);
      else if (/^[0-9a-f]{40}$/.test(text)) this.#seed = text;
      else return;
      this.#soon();
    });
    const next = button(
      { title: 'The same faults and operations with other random choices' },
      () => {
        seed.value = String(typeof this.#seed === 'number' ? this.#seed + 1 : 1);
        seed.dispatchEvent(new Event('input'));
      },
      'next seed',
    );
    const again = button({ class: 'primary', id: 'run-again' }, () => void this.#run(), 'Run it again');
    return element('div', { class: 'controls' }, again, element('label', {}, 'seed ', seed), next, this.#result);
  }

  #settings(): HTMLElement {
    const { settings, changedKnobs, case: run } = this.#facts;
    const row = (name: string, value: Node | string): HTMLElement =>
      element('tr', {}, element('th', { scope: 'row' }, name), element('td', {}, value));
    const knobs = Object.keys(run.knobs).sort();
    const all = element(
      'details',
      {},
      element('summary', {}, `All ${knobs.length} knobs`),
      element('table', {}, element('tbody', {}, ...knobs.map((name) => row(name, this.#knob(name))))),
    );
    const unusual = changedKnobs.map(({ name, value }) => element('li', {}, `${name}: ${value}`));
    return element(
      'div',
      {},
      element('h2', {}, 'The case'),
      element(
        'table',
        {},
        element(
          'tbody',
          {},
          ...settings.map(({ name, value }) => row(name, element('bdi', {}, value))),
          row('Unusual knobs', unusual.length === 0 ? 'none' : element('ul', {}, ...unusual)),
          row('Trace hash', element('code', {}, this.#facts.traceHash || 'none')),
        ),
      ),
      knobs.length === 0 ? undefined : all,
    );
  }

  #knob(name: string): Node | string {
    const { knobs } = this.#facts.case;
    if (!this.#canRun()) return String(knobs[name]);
    const input = element('input', { type: 'number', value: String(knobs[name]), 'aria-label': name });
    input.addEventListener('input', () => {
      const value = Number(input.value);
      if (input.value === '' || !Number.isSafeInteger(value)) return;
      this.#knobs[name] = value;
      this.#soon();
    });
    return input;
  }

  #soon(): void {
    window.clearTimeout(this.#typing);
    this.#typing = window.setTimeout(() => void this.#run(), TYPING_MS);
  }

  #changed(): Case {
    const { case: run } = this.#facts;
    return { ...run, seed: this.#seed, knobs: this.#knobs, faults: run.faults.filter(({ label }) => !this.#disabled.has(label)) };
  }

  async #run(): Promise<void> {
    const run = this.#changed();
    const isChanged = JSON.stringify(run) !== JSON.stringify(this.#facts.case);
    const { normalKnobs, rerun, commands } = this.#facts;
    this.#result.className = 'result';
    this.#result.replaceChildren('runs…');
    const begun = performance.now();
    const answer = await this.#simulations.simulate({ run, normalKnobs, rerun, reproduce: isChanged ? '' : commands.again });
    if (answer === undefined) return;
    if (answer.kind === 'refused') {
      this.#result.classList.add('differs');
      this.#result.replaceChildren(`It cannot run here: ${answer.reason}`);
      return;
    }
    const { traceHash } = answer.run;
    const alike = this.#comparison(answer.run);
    this.#result.classList.add(answer.run.verdict === 'pass' ? 'passes' : alike.same ? 'fails' : 'differs');
    const hash = isChanged
      ? traceHash
      : `${traceHash}, ${traceHash === this.#facts.traceHash ? 'the same as on the command line' : `but ${this.#facts.traceHash} on the command line`}`;
    this.#result.replaceChildren(
      element('b', {}, alike.text),
      element('small', {}, ` ${Math.round(performance.now() - begun)} ms · trace hash `, element('code', {}, hash)),
      isChanged ? button({}, () => this.#onRun(answer.source), 'Show this run') : '',
    );
  }

  #comparison(run: Outcome): { readonly same: boolean; readonly text: string } {
    if (run.verdict === 'pass') return { same: false, text: 'It passes.' };
    const [violation] = run.violations;
    const same = run.verdict === this.#facts.verdict && (violation === undefined || violation.invariant === this.#facts.invariant);
    return { same, text: same ? 'It still fails in the same way.' : `It fails in another way: ${violation?.statement ?? run.verdict}` };
  }
}
