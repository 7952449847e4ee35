/** Opens the page that this script is in. */
import type { HistoryResult } from '../history-page.js';
import { OpenedPage } from '../opened-page.js';
import { button, element, unpacked } from './dom.js';
import { FailureView } from './failure-view.js';
import { historyView } from './history-drawing.js';

const KEYS: readonly (readonly [string, string])[] = [
  ['↑ ↓', 'event before, after'],
  ['←', 'its cause'],
  ['f', 'the failure'],
  ['0', 'the generated calls'],
  ['1 2 3', 'how much is shown'],
  ['4', 'beside a passing run'],
  ['/', 'search'],
  ['Enter', 'in the search: the next match'],
  ['t', 'light or dark'],
  ['?', 'these keys'],
];

const root = document.getElementById('page') ?? document.body;
let view: FailureView | undefined;

function switchTheme(): void {
  const { dataset } = document.documentElement;
  const isDark = dataset['theme'] === undefined ? matchMedia('(prefers-color-scheme: dark)').matches : dataset['theme'] === 'dark';
  dataset['theme'] = isDark ? 'light' : 'dark';
}

const keys = element(
  'dialog',
  { 'aria-label': 'Keys' },
  element('h2', {}, 'Keys'),
  element('dl', {}, ...KEYS.flatMap(([key, does]) => [element('dt', {}, key), element('dd', {}, does)])),
  button({ autofocus: true }, () => keys.close(), 'Close'),
);

function show(source: string): void {
  view = new FailureView(new OpenedPage(source), [
    button({ title: 'Keys (?)', 'aria-label': 'Keys' }, () => keys.showModal(), '?'),
    button({ title: 'Light or dark (t)', 'aria-label': 'Light or dark' }, switchTheme, '◐'),
  ]);
  root.replaceChildren(view.root, keys);
  view.open();
}

const ACTIONS: Readonly<Record<string, (shown: FailureView) => void>> = {
  ArrowDown: (shown) => shown.step(1),
  j: (shown) => shown.step(1),
  ArrowUp: (shown) => shown.step(-1),
  k: (shown) => shown.step(-1),
  ArrowLeft: (shown) => shown.pickCause(),
  f: (shown) => shown.pickFailure(),
  '/': (shown) => shown.search(),
  '0': (shown) => shown.setLevel('calls'),
  '1': (shown) => shown.setLevel('essentials'),
  '2': (shown) => shown.setLevel('related'),
  '3': (shown) => shown.setLevel('everything'),
  '4': (shown) => shown.setLevel('beside'),
  t: switchTheme,
  '?': () => keys.showModal(),
};

document.addEventListener('keydown', (event) => {
  const { target, key, ctrlKey, metaKey, altKey } = event;
  if (ctrlKey || metaKey || altKey || view === undefined || keys.open) return;
  if (target instanceof HTMLInputElement || target instanceof HTMLSelectElement) {
    if (key === 'Escape') target.blur();
    return;
  }
  const act = Object.hasOwn(ACTIONS, key) ? ACTIONS[key] : undefined;
  if (act === undefined) return;
  event.preventDefault();
  act(view);
});

async function open(): Promise<void> {
  if (document.getElementById('history') === null) show(await unpacked('failure'));
  else root.replaceChildren(...historyView(JSON.parse(await unpacked('history')) as HistoryResult));
}

open().catch((error: unknown) => {
  root.prepend(element('p', { class: 'error' }, `This browser cannot open the events of the page: ${String(error)}`));
});
