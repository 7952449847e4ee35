/** The case of the run: its faults and settings. Switching a fault off gives the command that runs the case without it. */
import { roughly } from '../../../src/core/trace.js';
import { counted } from '../../text.js';
import type { Commands } from '../page-commands.js';
import type { FaultFacts, PageFacts, Setting } from '../page-facts.js';
import { copyable } from './copy.js';
import { element } from './dom.js';

export const casePanel = (facts: PageFacts, commands: Commands): HTMLElement =>
  element('section', { class: 'case', 'aria-label': 'Faults and settings' }, faultsOf(facts, commands), settingsOf(facts, commands));

function faultsOf(facts: PageFacts, commands: Commands): HTMLElement {
  const { faults, laterFaults, failureMicros } = facts;
  const heading = element('h2', {}, 'Faults');
  if (faults.length + laterFaults.length === 0) return element('div', {}, heading, element('p', {}, 'This case has no faults.'));
  const off = new Set<string>();
  const result = element('div', { class: 'without', role: 'status' });
  const showCommand = (): void =>
    result.replaceChildren(
      ...(off.size === 0
        ? [element('p', { class: 'hint' }, 'Switch off a fault to get the command that runs this case without it.')]
        : [
            element('p', {}, `This command gives the verdict without ${counted(off.size, 'fault')}:`),
            copyable(commands.without([...off])),
          ]),
    );
  const switchOf = (labels: readonly string[], name: string, isOff = false): HTMLElement => {
    const box = element('input', { type: 'checkbox', checked: !isOff, disabled: isOff, 'aria-label': name });
    box.addEventListener('input', () => {
      for (const label of labels) {
        if (box.checked) off.delete(label);
        else off.add(label);
      }
      showCommand();
    });
    return box;
  };
  const when = `0 to ${roughly(facts.endMicros)}${failureMicros === undefined ? '' : ' (red: the failure)'}`;
  const head = ['', 'Fault', 'Hosts', when, 'Effect'].map((name) => element('th', { scope: 'col' }, name));
  const rows = faults.map((fault) => {
    const { label, hosts, parameters, effect, needed, isOff } = fault;
    const cells = [
      switchOf([label], `Keep ${label}`, isOff),
      element('bdi', { title: parameters }, label),
      element('bdi', {}, hosts.join(', ') || 'all'),
      episodeOf(fault, facts),
      effect,
    ];
    return element('tr', { class: needed === false ? 'idle' : '' }, ...cells.map((cell) => element('td', {}, cell)));
  });
  const later = ` ${counted(laterFaults.length, 'fault')} had not begun by the ${failureMicros === undefined ? 'end' : 'failure'}.`;
  showCommand();
  return element(
    'div',
    {},
    heading,
    rows.length === 0 ? undefined : element('table', {}, element('thead', {}, element('tr', {}, ...head)), element('tbody', {}, ...rows)),
    laterFaults.length === 0 ? undefined : element('p', {}, element('label', {}, switchOf(laterFaults, 'Keep later faults'), later)),
    result,
  );
}

/** A bar on the scale of the whole run. */
function episodeOf({ fromMicros, toMicros }: FaultFacts, { endMicros, failureMicros }: PageFacts): HTMLElement {
  const percent = (micros: number): number => (100 * Math.min(micros, endMicros)) / Math.max(1, endMicros);
  const bar = element('i');
  bar.style.left = `${percent(fromMicros)}%`;
  bar.style.width = `${percent(toMicros) - percent(fromMicros)}%`;
  const episode = element('span', { class: 'episode', title: `${roughly(fromMicros)} to ${roughly(toMicros)}` }, bar);
  if (failureMicros === undefined) return episode;
  const mark = element('b', { title: `The failure, at ${roughly(failureMicros)}` });
  mark.style.left = `${percent(failureMicros)}%`;
  episode.append(mark);
  return episode;
}

function tableOf(settings: readonly Setting[]): HTMLElement {
  const rows = settings.map(({ name, value }) =>
    element('tr', {}, element('th', { scope: 'row' }, name), element('td', {}, element('bdi', {}, value))),
  );
  return element('table', {}, element('tbody', {}, ...rows));
}

function settingsOf({ settings, knobs, verdict }: PageFacts, { shrink }: Commands): HTMLElement {
  const canShrink = shrink !== undefined && verdict !== 'pass' && verdict !== 'nondeterminism';
  return element(
    'div',
    {},
    element('h2', {}, 'Settings'),
    tableOf(settings),
    knobs.length === 0 ? undefined : element('details', {}, element('summary', {}, counted(knobs.length, 'knob')), tableOf(knobs)),
    canShrink ? element('div', { class: 'smaller' }, element('h2', {}, 'Find a smaller case'), copyable(shrink)) : undefined,
  );
}
