/** Draws operations that have no valid order: a line for each client, a bar for each operation. */
import type { HistoryEvidence } from '../../../src/core/run.js';
import type { HistoryResult } from '../history-page.js';
import { element } from './dom.js';

type Operation = HistoryEvidence['operations'][number];

/** Positions as places from 0: what matters is which operation began before another one had ended. */
function placesOf(operations: readonly Operation[]): ReadonlyMap<number, number> {
  const positions = operations.flatMap(({ begin, end }) => (end === undefined ? [begin] : [begin, end]));
  return new Map([...new Set(positions)].sort((a, b) => a - b).map((position, place) => [position, place]));
}

/** All of a page about a history that was recorded elsewhere. */
export const historyView = ({ verdict, isValid, about, evidence }: HistoryResult): readonly Node[] => [
  element(
    'header',
    { class: 'summary' },
    element('h1', {}, 'The history is ', element('b', { class: isValid ? 'passes' : '' }, `${verdict}.`)),
    element('p', {}, element('bdi', {}, about)),
  ),
  ...(evidence === undefined ? [] : [historyDrawing(evidence)]),
];

function hintOf({ stuck, isWeak }: HistoryEvidence): string {
  if (isWeak === true) return 'Time runs to the right. ✗ shows the violation.';
  return stuck === undefined
    ? 'Each operation must come before the next number, and the last one before the first. So no order is possible.'
    : 'Time runs to the right. The numbers are the longest order that gives every result; ✗ fits nowhere in it.';
}

export function historyDrawing(evidence: HistoryEvidence): HTMLElement {
  const { part, operations, stuck, reasons } = evidence;
  const places = placesOf(operations);
  const percent = (place: number): string => `${(100 * place) / places.size}%`;
  const bar = (operation: Operation, index: number): HTMLElement => {
    const { text, place, client, begin, end } = operation;
    const state = index === stuck ? ' stuck' : place === undefined ? ' later' : '';
    const label = index === stuck ? '✗' : place === undefined ? '' : String(place);
    const made = element(
      'li',
      { class: `operation${state}${end === undefined ? ' open' : ''}`, title: `${client}: ${text}` },
      label === '' ? undefined : element('b', {}, label),
      element('bdi', {}, text),
    );
    const from = places.get(begin) ?? 0;
    const to = end === undefined ? places.size : (places.get(end) ?? from) + 0.9;
    made.style.left = percent(from);
    made.style.width = percent(to - from);
    return made;
  };
  const lines = [...new Set(operations.map(({ client }) => client))].map((client) => {
    const own = operations.flatMap((operation, index) => (operation.client === client ? [bar(operation, index)] : []));
    return element('div', { class: 'client' }, element('bdi', {}, client), element('ul', {}, ...own));
  });
  return element(
    'section',
    { class: 'history', 'aria-label': 'The history' },
    element('h2', {}, `The operations${part === '' ? '' : ` on ${part}`}`),
    element('p', { class: 'hint' }, hintOf(evidence)),
    ...lines,
    element('ul', { class: 'reasons' }, ...reasons.map((reason) => element('li', {}, element('bdi', {}, reason)))),
  );
}
